import { fstatSync, writeFileSync } from "node:fs";
import { exitCode } from "../../api-calls/exit-code.js";

/** What it means for the running command if its output goes nowhere. */
interface OutputRole {
  /** The output is all that the command does, so it can end as soon as a write fails. */
  readonly isListing: boolean;
  /** Says what a successful command has done, if its output couldn't be saved. */
  readonly ifUnsaved?: string | undefined;
}

/** How the platforms report that the reader has left, as in `folio audit SG --all | head`. */
const READER_LEFT: readonly unknown[] = ["EPIPE", "ECONNRESET", "ENOTCONN", "EOF"];

let role: OutputRole = { isListing: false };

export function setOutputRole(next: OutputRole): void {
  role = next;
}

/**
 * Keeps a failed write to stdout or stderr from interrupting a command or hiding its verdict. A reader that leaves is
 * no error. Other failures of stdout, such as a full disk, are reported at the end.
 */
export function guardOutput(): void {
  let failure: Error | undefined;
  noticeShortWrites();
  // There is nowhere to report these.
  process.stderr.on("error", () => undefined);
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (!READER_LEFT.includes(error.code)) failure ??= error;
    if (role.isListing) process.exit();
  });
  process.on("exit", (code) => {
    if (failure === undefined) return;
    const done = code === exitCode.ok && role.ifUnsaved !== undefined ? `. ${role.ifUnsaved}` : "";
    process.stderr.write(`folio: the output could not be saved (${failure.message})${done}\n`);
    if (code === exitCode.ok) process.exitCode = exitCode.unexpected;
  });
}

/** If stdout is a file, Node drops the part of a write that doesn't fit. `writeFileSync` goes on, and gets the error. */
function noticeShortWrites(): void {
  const { stdout } = process;
  if (!isFile(stdout.fd)) return;
  stdout._write = (chunk: Buffer, _encoding, done) => {
    try {
      writeFileSync(stdout.fd, chunk);
    } catch (error) {
      return done(error as Error);
    }
    done();
  };
}

function isFile(descriptor: number): boolean {
  try {
    return fstatSync(descriptor).isFile();
  } catch {
    // Windows can't inspect some inherited handles.
    return false;
  }
}
