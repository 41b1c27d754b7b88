/** The local cluster could not do what it was asked for; the message says which node, which port, and what it printed. */
export class LaunchError extends Error {
  override readonly name: string = "LaunchError";

  /** @param lastLines the end of the node's log, if any, to explain a failed test */
  constructor(
    message: string,
    readonly lastLines: readonly string[] = [],
  ) {
    super(message);
  }
}

/** What was asked for names a node that the cluster does not have. */
export class NoSuchNode extends LaunchError {
  override readonly name = "NoSuchNode";
}

/** Another process listens on one of the node's ports. */
export class PortTaken extends LaunchError {}
