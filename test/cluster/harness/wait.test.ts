import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import t, { type Test } from "tap";
import { fetch, once, until, within } from "./wait.js";

const never = () => new Promise<never>(() => undefined);

/** Starts a server that sends half a response for /half, and nothing otherwise. It also keeps the process alive. */
async function stalledServer(t: Test): Promise<string> {
  const server = createServer((request, response) => void (request.url === "/half" && response.write("half")));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

t.test("a wait that times out says what it waited for, and where", async (t) => {
  await stalledServer(t);
  await t.rejects(
    within("a miracle", never(), 10),
    /^timed out after 0.01 s at test\/cluster\/harness\/wait.test.ts:\d+, waiting for a miracle$/,
  );
  await t.rejects(until(never, { what: "a stuck check", limitMs: 10 }), /waiting for a stuck check$/);
  t.equal(await within("a value", Promise.resolve(1)), 1);
  await t.rejects(within("an error", Promise.reject(new Error("its own"))), /^its own$/);
});

t.test("a condition that never holds is quoted, and is no longer polled", async (t) => {
  let checks = 0;
  await t.rejects(
    until(() => ++checks < 0, { limitMs: 10, pollMs: 0 }),
    /wait.test.ts:\d+, waiting for \(\) => \+\+checks < 0$/,
  );
  const atTimeout = checks;
  for (let turn = 0; turn < 3; turn++) await nextTurn();
  t.equal(checks, atTimeout);
});

t.test("a request times out if its response or the rest of its body never arrives", async (t) => {
  const origin = await stalledServer(t);
  await t.rejects(fetch(origin, { method: "POST" }, 10), /waiting for the response to POST http:/);
  await t.rejects(async () => (await fetch(`${origin}/half`, {}, 300)).text(), /response to GET .*\/half$/);
  const caller = new AbortController();
  const aborted = fetch(origin, { signal: caller.signal });
  caller.abort(new Error("the caller's reason"));
  await t.rejects(aborted, /the caller's reason/);
});
