// Advice is written once, with plain `folio` commands in backticks. Under Compose or in a pod, those would change one
// container's data and leave the cluster down, so text passes through `adviceHere` on its way to the operator.

/** The script stops the nodes and chooses one itself, so the words around a command that say so are dropped. */
const STEPS_BEFORE =
  /(copy, )?(stop) (?:all nodes|all nodes that use this archive|this cluster's nodes),? and run (?:this on one of them: )?(?=`folio re(?:store|cover)[ `])/gi;
const COMMAND =
  /`folio (restore|recover|archive|start-afresh)( [^`]*)?`(?: on (?:one of them|a survivor|a surviving node|node \d+))?/g;
/** The options that the script sets, and a placeholder for the archive that it knows. */
const IMPLIED = / (?:--(?:data-dir|node-id|address) (?:"[^"]*"|'[^']*'|\S+)|--replace|--new-cluster|<archive>)(?= |$)/g;
const DELETE_VOLUME = /In a container, delete the volume of node (\d+)\./;
/** The chart's values for the options of `folio restore`. */
const RESTORE_VALUES = { "--cluster": "cluster", "--until-entry": "untilEntry", "--safety-distance": "safetyDistance" };

/** Whether this process runs in a container of docker-compose.yml. */
export function isUnderCompose(): boolean {
  return process.env["FOLIO_COMPOSE"] === "true";
}

/** Words the commands in a message for the place where this process runs. Applying it twice changes nothing. */
export function adviceHere(message: string): string {
  if (!message.includes("`folio ") && !DELETE_VOLUME.test(message)) return message;
  if (isUnderCompose()) return composeAdvice(message);
  const [namespace, release] = process.env["FOLIO_STATEFULSET"]?.split("/") ?? [];
  return namespace && release ? podAdvice(message, namespace, release) : message;
}

export function composeAdvice(message: string): string {
  return replaceCommands(message, (name, options) => {
    const program = /restore|recover/.test(name) ? "cluster/compose.sh" : "docker compose run --rm --no-deps folio-1";
    return `\`${program} ${name}${options}\``;
  });
}

function podAdvice(message: string, namespace: string, release: string): string {
  const kubectl = `kubectl --namespace ${namespace}`;
  return replaceCommands(message, (name, options) => {
    if (name === "recover") return `\`cluster/kubernetes/recover.sh ${release} --namespace ${namespace}${options}\``;
    if (name === "restore") return chartRestore(options.split(" "));
    return `\`${kubectl} exec -it ${release}-1 -- folio ${name}${options}\``;
  }).replace(DELETE_VOLUME, `To do so, run \`${kubectl} delete pvc/data-${release}-$1 pod/${release}-$1\`.`);
}

function chartRestore(words: readonly string[]): string {
  const values = Object.entries(RESTORE_VALUES)
    .filter(([option]) => words.includes(option))
    .map(([option, value]) => `restore.${value}=${words[words.indexOf(option) + 1]}`);
  const steps = "the chart's restore (docs/operations/containers.md#backups)";
  return values.length === 0 ? steps : `${steps} with \`--set ${values.join(",")}\``;
}

function replaceCommands(message: string, reword: (name: string, options: string) => string): string {
  return message
    .replace(STEPS_BEFORE, (_, list = "", stop) => (stop === "Stop" ? "Run " : `${list && `${list}and `}run `))
    .replace(COMMAND, (_, name: string, options = "") => reword(name, options.replace(IMPLIED, "")));
}
