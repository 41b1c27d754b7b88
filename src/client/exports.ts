import { setTimeout as pause } from "node:timers/promises";
import type * as wire from "../generated/sequentialid/sequential_id.js";
import { FolioError } from "./error.js";
import { REOPEN_MS } from "./events.js";
import type { Responses } from "./transport.js";

/**
 * One record after the other, however often the stream breaks off.
 * @param open opens it at some node, behind the given place
 */
export async function* exportedRecords(
  open: (after: string) => Promise<Responses<wire.ExportRecordsResponse>>,
): AsyncGenerator<string, void, undefined> {
  for (let reached = ""; ; ) {
    const begun = reached;
    const stream = await open(reached);
    try {
      for await (const { records, next } of stream.responses()) {
        reached = next;
        yield* records;
        if (next === "") return;
      }
    } catch (error) {
      // The node failed: continue with another. Any other error shows up again in `open`.
      if (!(error instanceof FolioError)) throw error;
    } finally {
      stream.close();
    }
    if (reached === begun) await pause(REOPEN_MS);
  }
}
