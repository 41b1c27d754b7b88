// Builds the recovery commands that messages suggest, to suit how this process is deployed. Under Compose or in a pod,
// plain `folio restore` would change one container's data and leave the cluster down, so a message must name a script
// or the Helm chart instead. The results can differ between nodes: never use them in what a state machine returns or
// stores.

type Deployment =
  | { readonly kind: "plain" | "compose" }
  | { readonly kind: "pod"; readonly namespace: string; readonly release: string };

/** The parts of a command that an operator types. Values are quoted for a shell, or are placeholders such as <count>. */
interface Recovery {
  /** The options that choose a node and its folder, such as `--data-dir /data`. Scripts and the chart set their own. */
  readonly node?: string;
  readonly safetyDistance?: string;
}

interface Restore extends Recovery {
  /** An archive or a backup file. */
  readonly source?: string;
  readonly cluster?: string | undefined;
  readonly untilEntry?: number | undefined;
}

/** A placeholder that hides the location of the node's archive, in messages that callers without a key can read. */
export const ARCHIVE = "<archive>";

function deployment(): Deployment {
  if (process.env["FOLIO_COMPOSE"] === "true") return { kind: "compose" };
  const [namespace, release] = process.env["FOLIO_STATEFULSET"]?.split("/") ?? [];
  return namespace && release ? { kind: "pod", namespace, release } : { kind: "plain" };
}

/** Whether this process runs in a container of docker-compose.yml. */
export function isUnderCompose(): boolean {
  return deployment().kind === "compose";
}

/**
 * Returns the words if the operator runs `folio` by hand, and "" under Compose and Kubernetes. Use it for steps that a
 * script or the Helm chart performs there, such as stopping the nodes or choosing one.
 */
export function ifManual(words: string): string {
  return deployment().kind === "plain" ? words : "";
}

/** `folio recover`, or the script that runs it. */
export function recoverCommand({ node, safetyDistance }: Recovery = {}): string {
  const here = deployment();
  const distance = option("--safety-distance", safetyDistance);
  if (here.kind === "pod") {
    return command("cluster/kubernetes/recover.sh", here.release, "--namespace", here.namespace, distance);
  }
  if (here.kind === "compose") return command("cluster/compose.sh recover", distance);
  return command("folio recover --new-cluster", node, distance);
}

/** `folio restore`, the script that runs it, or the chart's values for it. */
export function restoreCommand({ source, node, cluster, untilEntry, safetyDistance }: Restore = {}): string {
  const { kind } = deployment();
  if (kind === "pod") {
    const given = Object.entries({ cluster, untilEntry, safetyDistance }).filter(([, value]) => value !== undefined);
    const values = given.map(([name, value]) => `restore.${name}=${value}`).join();
    return `the chart's restore (docs/operations/containers.md#backups)${values && ` with ${command("--set", values)}`}`;
  }
  const options = [
    option("--cluster", cluster),
    option("--until-entry", untilEntry),
    option("--safety-distance", safetyDistance),
  ];
  if (kind === "compose") return command("cluster/compose.sh restore", unlessOwn(source), ...options);
  return command("folio restore", source, node && `--replace ${node}`, ...options);
}

/** A command that reads or changes an archive, run where the archive is mounted. */
export function archiveCommand(name: "archive" | "start-afresh", location: string, options?: string): string {
  const here = deployment();
  if (here.kind === "plain") return command("folio", name, location, options);
  const program =
    here.kind === "pod"
      ? `kubectl --namespace ${here.namespace} exec -it ${here.release}-1 -- folio`
      : "docker compose run --rm --no-deps folio-1";
  return command(program, name, unlessOwn(location), options);
}

/** The sentence that follows the advice to start a node with an empty data folder. */
export function deleteVolumeAdvice(nodeId: number): string {
  const here = deployment();
  if (here.kind !== "pod") return `In a container, delete the volume of node ${nodeId}.`;
  const pod = `${here.release}-${nodeId}`;
  return `To do so, run ${command(`kubectl --namespace ${here.namespace} delete pvc/data-${pod} pod/${pod}`)}.`;
}

/** Leaves out the ARCHIVE placeholder, because commands in a container find the node's archive in BACKUP_TO. */
function unlessOwn(location: string | undefined): string | undefined {
  return location === ARCHIVE ? undefined : location;
}

function option(name: string, value: string | number | undefined): string | undefined {
  return value === undefined ? undefined : `${name} ${value}`;
}

function command(...words: readonly (string | undefined)[]): string {
  return `\`${words.filter(Boolean).join(" ")}\``;
}

/** Goes with any advice to empty a node's data folder. */
export const KEEP_STORE_SALES =
  "If a node runs a store, keep store-sales in its data folder: that is the only copy of its offline sales.";
