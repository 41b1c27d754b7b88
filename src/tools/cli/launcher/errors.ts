/** An operation on the local cluster failed. The message names the node, the port and the node's output. */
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

/** A request names a node that the cluster doesn't have. */
export class NoSuchNode extends LaunchError {
  override readonly name = "NoSuchNode";
}

/** Another process listens on one of the node's ports. */
export class PortTaken extends LaunchError {}
