import t from "tap";
import { FolioError } from "../../../src/client/error.js";
import { callWith } from "../../../src/tools/api-calls/calls.js";
import { waitingForRateLimit } from "../../../src/tools/api-calls/rate-limit.js";

const LIMITED = new FolioError("RATE_LIMIT_EXCEEDED", "too many", { retryAfterMs: 1 });

/** Makes 16 calls at once to a server that accepts `limit` of them after each wait. @returns how often they waited */
async function callAll(limit: number, error: Error): Promise<number> {
  let left = 0;
  let waits = 0;
  const call = callWith(async () => (left-- > 0 ? {} : Promise.reject(error)));
  const onWait = () => {
    left = limit;
    waits += 1;
  };
  const client = waitingForRateLimit({ call }, { onWait });
  await Promise.all(Array.from({ length: 16 }, () => client.call("getDefinition", { prefix: "INV" })));
  return waits;
}

t.test("calls share their waits, and keep waiting as long as some succeed", async (t) => {
  t.equal(await callAll(2, LIMITED), 8);
  const inConsole = Object.assign(new Error("too many", { cause: LIMITED }), { code: LIMITED.code });
  t.equal(await callAll(16, inConsole), 1);
});

t.test("calls fail if waiting doesn't help, would take too long, or isn't for a rate limit", async (t) => {
  await t.rejects(callAll(0, LIMITED), LIMITED);
  await t.rejects(callAll(16, new FolioError("RATE_LIMIT_EXCEEDED", "tomorrow", { retryAfterMs: 86_400_000 })));
  await t.rejects(callAll(16, new FolioError("NOT_EXECUTED", "no leader", { retryAfterMs: 1 })));
});
