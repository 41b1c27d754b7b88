import { execFileSync } from "node:child_process";
import { closeSync, constants, openSync, readSync, writeSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { WAIT_MS } from "../../../cluster/harness/wait.js";

/** A named pipe with a reader that reads only when it is told to. */
export interface Pipe {
  readonly path: string;
  /** Fills the pipe to the last byte. @returns how many bytes that took */
  fill(): number;
  /** Reads the pipe's current content. */
  read(): string;
  closeReader(): void;
}

export function namedPipe(t: Test): Pipe {
  const path = join(t.testdir(), "pipe");
  execFileSync("mkfifo", [path], { timeout: WAIT_MS });
  let reader: number | undefined = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const closeReader = () => {
    if (reader !== undefined) closeSync(reader);
    reader = undefined;
  };
  t.teardown(closeReader);
  return {
    path,
    closeReader,
    fill: () => {
      const writer = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
      let bytes = 0;
      untilRefused(() => {
        bytes += writeSync(writer, "\n");
        return true;
      });
      closeSync(writer);
      return bytes;
    },
    read: () => {
      const buffer = Buffer.alloc(65_536);
      let text = "";
      untilRefused(() => {
        const bytes = readSync(reader ?? openSync(path, "r"), buffer);
        text += buffer.toString("latin1", 0, bytes);
        return bytes > 0;
      });
      return text;
    },
  };
}

/** Repeats a step until it returns false or the pipe would block. */
function untilRefused(step: () => boolean): void {
  try {
    while (step());
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
  }
}
