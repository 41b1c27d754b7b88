import { rejectsKey } from "../../../api-calls/errors.js";
import type { Request } from "../../../api-calls/responses.js";
import type { Connection } from "../../api/connection.js";
import type { Attempt } from "../../writes/write-state.js";

/** Resets a counter under the attempt's key, or without one if the cluster is too old for that. */
export async function sendReset(
  connection: Connection,
  request: Request<"resetCounter">,
  { key, isRetry, dropKey }: Attempt,
): Promise<void> {
  await connection.call("resetCounter", { ...request, reset_key: key }).catch((failure: unknown) => {
    // A retry can be repeated any number of times, so it must keep its key.
    if (isRetry || !rejectsKey(failure, "reset_key")) throw failure;
    dropKey();
    return connection.call("resetCounter", request, { isSingleUse: true });
  });
}
