import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import t, { type Test } from "tap";
import { until } from "../../../cluster/harness/wait.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { startTestServer } from "../../../server/api/harness/rest.js";
import { folio } from "../harness/command-line.js";

async function journalNode(t: Test) {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  return { app, world, url: await app.listen({ host: "127.0.0.1", port: 0 }) };
}

t.test("folio events prints one event per line, as text or JSON", async (t) => {
  const { world, url } = await journalNode(t);
  world.number("A", { documentRef: "order-1" });
  world.number("B");
  world.number("A");
  const env = { FOLIO_SERVER: url };
  const lines = await folio("events A -o json", env);
  const events = lines.stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as object);
  t.match(events, [{ message_id: "1-0", document_ref: "order-1" }, { message_id: "3-0" }], lines.stderr);
  const shown = await folio("events --after 1-0 -o table", env);
  t.match(shown.stdout, /^2026\S+ {2}2-0 {2}B {2}drawn {2}B000001 {2}B000001\n2026\S+ {2}3-0 {2}A/, shown.stderr);
  t.match(await folio("events --after 7-0", env), { code: 2, stderr: /VALIDATION_ERROR: after/ });
});

t.test("folio events reads no further page while its reader is stalled", async (t) => {
  const { app, world, url } = await journalNode(t);
  world.number("A");
  let requests = 0;
  app.server.on("request", () => requests++);
  const { stdout } = process;
  const listeners = stdout.listenerCount("drain");
  Object.defineProperty(stdout, "writableNeedDrain", { value: true, configurable: true });
  const printed = folio("events -o json", { FOLIO_SERVER: url });
  await until(() => requests > 1 || stdout.listenerCount("drain") > listeners).finally(() =>
    Reflect.deleteProperty(stdout, "writableNeedDrain"),
  );
  t.equal(requests, 1);
  stdout.emit("drain");
  t.match(await printed, { code: 0, stdout: /A000001/ });
});

t.test("events --follow resumes on another node when one stops", async (t) => {
  const [one, other] = [await journalNode(t), await journalNode(t)];
  const draw = () => [one, other].map(({ world }) => world.number("A"));
  draw();
  const main = fileURLToPath(import.meta.resolve("#folio"));
  const server = `${one.url},${other.url}`;
  const following = spawn(process.execPath, [main, "events", "--follow", "-o", "json", "--server", server]);
  const ended = once(following, "exit");
  t.teardown(async () => {
    following.kill();
    await ended;
  });
  const lines = createInterface(following.stdout)[Symbol.asyncIterator]();
  const next = async () => JSON.parse((await lines.next()).value ?? "null") as unknown;
  t.match(await next(), { message_id: "1-0" });
  await one.app.close();
  draw();
  draw();
  t.match([await next(), await next()], [{ message_id: "2-0" }, { message_id: "3-0" }]);
});
