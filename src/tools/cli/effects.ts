/** What a command does besides printing, which decides how it ends if its output or a response is lost. */
export interface Effect {
  /**
   * A listing only prints, so it ends as soon as its reader leaves. The others always finish: a check has its verdict in
   * the exit code, and a write changes a cluster or files.
   */
  readonly kind: "listing" | "check" | "write";
  /** How to go on after exit code 7. */
  readonly ifUnknown?: string;
  /** What has happened, if the command succeeded but its output couldn't be saved. */
  readonly ifUnsaved?: string;
}

export const LISTING: Effect = { kind: "listing" };
export const CHECK: Effect = { kind: "check" };
/** A write to this machine's files or processes, which has no response to lose. */
export const LOCAL_WRITE: Effect = { kind: "write", ifUnsaved: "The command itself succeeded" };

/** A write to a cluster, whose response can be lost. */
export const remoteWrite = (ifUnknown: string): Effect => ({ ...LOCAL_WRITE, ifUnknown });
export const checkFirst = (command: string) =>
  remoteWrite(`Before you run this again, check with \`folio ${command}\``);

export const REPEATABLE_WRITE = remoteWrite("Running the same command again does nothing twice");
export const DEFINITION_WRITE = checkFirst("config get PREFIX");
export const PERIOD_WRITE = checkFirst("periods list PREFIX");
export const MEMBERS_WRITE = checkFirst("members list");
export const CLUSTER_WRITE = checkFirst("audit --kind cluster --newest-first");
