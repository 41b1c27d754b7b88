import t from "tap";
import { RecordExports } from "../../../../src/server/api/audit/export-pages.js";
import { primeStream } from "../../../../src/server/api/rest/primed-stream.js";
import { until } from "../../../cluster/harness/wait.js";
import { batch, configure, NumberingWorld } from "../../../sequence/world.js";
import { garbageCollector } from "../../../support/garbage-collector.js";
import { domainBackend } from "../harness/domain-backend.js";

function invoices(): NumberingWorld {
  const world = new NumberingWorld();
  world.apply(configure("INV", { template: "{PREFIX}{SEQ:4}" }));
  world.apply(batch("INV", 3));
  return world;
}

t.test("a node rejects a new export immediately when it is at its concurrent export limit", async (t) => {
  const exports = new RecordExports(await domainBackend(t, invoices()));
  const pages = () => exports.pages({ prefix: "INV" }, {}, ({ lines }) => lines);
  // One caller may run 16 exports at a time.
  const open = Array.from({ length: 16 }, pages);
  for (const one of open) await one.next();
  await t.rejects(pages().next(), { code: "NOT_EXECUTED" });
  await open[0]?.return?.();
  t.match(await pages().next(), { done: false });
});

t.test("an export page isn't kept in memory while the client is stalled", async (t) => {
  const collect = garbageCollector();
  const exports = new RecordExports(await domainBackend(t, invoices()));
  let held: WeakRef<object> | undefined;
  const pages = exports.pages({ prefix: "INV" }, {}, ({ lines }) => {
    held = new WeakRef(lines);
    return "written";
  });
  const chunks = await primeStream(pages, (error) => t.fail(String(error)));
  t.same(await chunks?.[Symbol.asyncIterator]().next(), { value: "written", done: false });
  await until(() => {
    collect();
    return held !== undefined && held.deref() === undefined;
  });
});
