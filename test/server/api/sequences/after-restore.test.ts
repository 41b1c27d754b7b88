import t, { type Test } from "tap";
import { NOBODY, NumberingWorld, reset } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const LOST_FORMAT = { format_template: "B/{SITE}/{YYYY}-{SEQ}" };
const LOST_NUMBERS = [{ full_number: "B/HQ/2026-501", count: 10 }];
const YEARLY = { reset_rule: "yearly" };

/** The backup has 500 numbers of INV. The restore lost LOST_FORMAT and LOST_NUMBERS, and skips 100 numbers. */
async function restored(t: Test) {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const post = async (url: string, payload: object) =>
    (await call(app, { method: "POST", url: `/api/v1${url}`, headers: ADMIN, payload })).body;
  const set = (change: object) => post("/config/INV", change);
  const next = () => post("/next", { prefix: "INV", site: "HQ" });
  await set({ format_template: "A/{SITE}/{YYYY}-{SEQ}" });
  await post("/batch/INV", { count: 499, site: "HQ" });
  const since = Number.parseInt(String((await next())["message_id"]), 10) + 1;
  world.apply(reset("INV", 600, { mayBeIssued: true }));
  const skip = { since, distance: 100, lost: [] };
  world.apply({ kind: "noteRestore", provenance: NOBODY, predecessors: [], skip, reason: "restored" });
  return { world, post, set, next };
}

t.test("a redone change says why it continues higher, and its advice repeats no lost number", async (t) => {
  const { world, post, set, next } = await restored(t);
  await set({ ...LOST_FORMAT, maximum: 600 });
  const { notice } = await set(YEARLY);
  t.match(notice, /the restore may have lost numbers of INV.*import your list first/);
  t.notMatch(notice, /was reset|can repeat/);
  t.match(
    (await next())["detail"],
    "After a restore, first import the lost numbers with folio finish-restore, and draw again",
  );
  await post("/import/INV", { numbers: LOST_NUMBERS, reason: "lost" });
  world.apply({ kind: "endSkipping", provenance: NOBODY, reason: "imported" });
  t.match((await next())["detail"], "reset the counter to 510");
  world.apply(reset("INV", 510));
  t.has(await next(), { counter: 511 });
});
