// Advice is written once, with plain `folio` commands in backticks. Under Compose, those would change one container's
// data and leave the cluster down, so text passes through `adviceHere` on its way to the operator.

/** The script stops the nodes and chooses one itself, so the words around a command that say so are dropped. */
const STEPS_BEFORE =
  /(copy, )?(stop) (?:all nodes|all nodes that use this archive|this cluster's nodes),? and run (?:this on one of them: )?(?=`folio re(?:store|cover)[ `])/gi;
const COMMAND =
  /`folio (restore|recover|archive|start-afresh)( [^`]*)?`(?: on (?:one of them|a survivor|a surviving node|node \d+))?/g;
/** The options that the script sets, and a placeholder for the archive that it knows. */
const IMPLIED = / (?:--(?:data-dir|node-id|address) (?:"[^"]*"|'[^']*'|\S+)|--replace|--new-cluster|<archive>)(?= |$)/g;

/** Whether this process runs in a container of docker-compose.yml. */
export function isUnderCompose(): boolean {
  return process.env["FOLIO_COMPOSE"] === "true";
}

/** Words the commands in a message for the place where this process runs. Applying it twice changes nothing. */
export function adviceHere(message: string): string {
  return message.includes("`folio ") && isUnderCompose() ? composeAdvice(message) : message;
}

export function composeAdvice(message: string): string {
  return message
    .replace(STEPS_BEFORE, (_, list = "", stop) => (stop === "Stop" ? "Run " : `${list && `${list}and `}run `))
    .replace(COMMAND, (_, name: string, options = "") => {
      const program = /restore|recover/.test(name) ? "cluster/compose.sh" : "docker compose run --rm --no-deps folio-1";
      return `\`${program} ${name}${options.replace(IMPLIED, "")}\``;
    });
}
