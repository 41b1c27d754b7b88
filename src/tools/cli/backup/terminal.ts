import { InvalidArgumentError } from "@commander-js/extra-typings";
import { isPeerAddress } from "../../../server/public/basics.js";
import { asCommandFailure } from "../base/file-errors.js";
import { Progress } from "../output/progress.js";

// Helpers that the backup and recovery commands share: parsing a peer address, and writing notices and progress to
// stderr.

export function peerAddress(text: string): string {
  if (isPeerAddress(text)) return text;
  throw new InvalidArgumentError("Expected host:port. Put an IPv6 host in brackets, such as [::1]:7070.");
}

/** Writes a warning or hint for the operator. */
export function notice(message: string): void {
  process.stderr.write(`folio: ${message}\n`);
}

export function asFailure(error: unknown): never {
  throw asCommandFailure(error);
}

/** How the recovery code talks to the operator. `watch` passes a stream through, and shows its progress. */
export const terminal = {
  notice,
  async *watch(chunks: AsyncIterable<Uint8Array>, read: { title: string; bytesTotal: number }) {
    const progress = new Progress(read);
    for await (const chunk of chunks) {
      progress.bytes(chunk.length);
      yield chunk;
    }
    progress.done({ isResult: false });
  },
};
