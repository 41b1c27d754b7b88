import { createHash } from "node:crypto";
import { once } from "node:events";
import { stat } from "node:fs/promises";
import { createServer } from "node:net";
import { basename } from "node:path";

/**
 * A second lock against other processes, beside LevelDB's. A process loses that one when it closes any descriptor of
 * the file LOCK, which a program that embeds a node does just by copying the data folder.
 *
 * This lock is a socket in Linux's abstract namespace. It has no file, and the kernel frees its name when the process
 * ends. It only reaches processes in the same network namespace.
 */
export interface SocketLock {
  release(): Promise<void>;
}

const UNAVAILABLE: SocketLock = { release: async () => undefined };
/** Some versions of Node pad a shorter name with zeros and others don't, so they wouldn't see each other's locks. */
const NAME_BYTES = 108;

/** @returns undefined if the directory is locked already */
export async function takeSocketLock(directory: string): Promise<SocketLock | undefined> {
  if (process.platform !== "linux") return UNAVAILABLE;
  const path = await socketName(directory);
  const server = createServer((connection) => connection.destroy()).unref();
  try {
    // Without `exclusive`, the workers of node:cluster would share one socket.
    await once(server.listen({ path, exclusive: true }), "listening");
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EADDRINUSE") return undefined;
    if (code === "EMFILE" || code === "ENFILE") throw error;
    // A sandbox may forbid such sockets, and a node must still start there.
    return UNAVAILABLE;
  }
  // Failing to accept a connection doesn't affect the lock.
  server.on("error", () => undefined);
  return { release: () => new Promise((resolve) => server.close(() => resolve())) };
}

/**
 * The device and inode are the same by every path to the directory. Its name keeps a node's own stores apart on file
 * systems without unique inodes. Never change this, or two versions would no longer exclude each other.
 */
async function socketName(directory: string): Promise<string> {
  const { dev, ino } = await stat(directory, { bigint: true });
  const digest = createHash("sha256")
    .update(`${dev}:${ino}:${basename(directory)}`)
    .digest("hex");
  return `\0folio-lock-${digest}`.padEnd(NAME_BYTES, "-");
}
