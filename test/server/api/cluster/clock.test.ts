import t from "tap";
import { NumberingWorld } from "../../../sequence/world.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const YEAR_MS = 365 * 86_400_000;

t.test("after an administrator sets the cluster's clock back, numbers use the current date again", async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const post = (url: string, payload: object) =>
    call(app, { method: "POST", url: `/api/v1${url}`, headers: ADMIN, payload });
  await post("/config/INV", { format_template: "{PREFIX}{YYYY}-{SEQ:4}", reset_rule: "yearly" });
  await post("/next", { prefix: "INV" });
  world.time += YEAR_MS;
  t.match((await post("/next", { prefix: "INV" })).body, { full_number: "INV2027-0001" });
  // The leader's clock is corrected, but the log's time can't go back by itself, so it stays almost a year ahead.
  world.aheadMs = YEAR_MS - 1000;

  t.match(await post("/cluster/clock", {}), { status: 400, body: { errors: [{ field: "reason" }] } });
  const { status, body } = await post("/cluster/clock", { reason: "a wrong time server", client_id: "ops" });
  t.equal(status, 200);
  t.same(body, {
    message: "the cluster's clock was set back from 2027-11-20T08:30:00.000Z to 2026-11-20T08:30:01.000Z",
    previous_time: "2027-11-20T08:30:00.000Z",
    time: "2026-11-20T08:30:01.000Z",
  });
  t.match((await post("/next", { prefix: "INV" })).body, { full_number: "INV2026-0002" });

  const server = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  const again = await folio(`clock set-back --reason slip -o table --api-key admin-key --server ${server}`);
  t.equal(again.code, 0, again.stderr);
  t.match(again.stdout, /^the cluster's clock is not ahead of the leader's: it stays at 2026-11-20/);
  t.equal((await folio(`clock set-back --server ${server}`)).code, 2, "--reason is required");
});
