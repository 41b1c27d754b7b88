import t from "tap";
import { FolioClient } from "../../../../src/client/folio-client.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

t.test("periods can be closed and reopened via REST, the client and the CLI", async (t) => {
  const backend = await domainBackend(t);
  const { app } = await startTestServer(t, { backend });
  const next = (headers: Record<string, string> = {}) =>
    call(app, {
      method: "POST",
      url: "/api/v1/next",
      payload: { prefix: "INV", document_date: "2026-10-01" },
      headers,
    });
  const close = (payload: object, headers: Record<string, string> = ADMIN) =>
    call(app, { method: "POST", url: "/api/v1/periods/INV/close", payload, headers });
  t.equal((await next()).status, 200);
  t.equal((await close({ period: "2026-10", mode: "soft", reason: "month end" }, {})).status, 401);
  t.match((await close({ period: "October", mode: "shut", reason: "month end" })).body.errors, [
    { field: "period" },
    { field: "mode" },
  ]);
  t.match((await close({ period: "2026-10", mode: "soft", reason: "month end" })).body, {
    message: /^2026-10-01 to 2026-10-31: only administrators/,
    last_day: "2026-10-31",
  });
  t.match((await next()).body, { status: 409, code: "CONFLICT", errors: [{ field: "document_date" }] });
  t.match((await next(ADMIN)).body, { full_number: "INV000002" });
  t.match((await call(app, { url: "/api/v1/audit/INV" })).body["records"], [
    { kind: "drawn" },
    { kind: "periodClosed", period: "2026-10", mode: "soft", first_day: "2026-10-01", reason: "month end" },
    { kind: "drawn" },
  ]);

  const { address } = await startGrpcTestServer(t, { backend });
  const client = new FolioClient({ addresses: [address], apiKey: "admin-key" });
  const anybody = new FolioClient({ addresses: [address] });
  t.teardown(() => client.close());
  t.teardown(() => anybody.close());
  await t.rejects(anybody.next("INV", { documentDate: "2026-10-01" }), { code: "CONFLICT", field: "document_date" });
  t.match(await client.next("INV", { documentDate: "2026-10-01" }), { fullNumber: "INV000003" });
  t.match(await client.closePeriod("INV", "2026-Q3", { mode: "hard", reason: "audited" }), { firstDay: "2026-07-01" });
  t.same(await anybody.closings("INV"), [
    { firstDay: "2026-07-01", lastDay: "2026-09-30", mode: "hard" },
    { firstDay: "2026-10-01", lastDay: "2026-10-31", mode: "soft" },
  ]);

  const server = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  const opened = await folio(`periods open INV 2026-10 --reason late --api-key admin-key -o table --server ${server}`);
  t.match(opened, { code: 0, stdout: /^2026-10-01 to 2026-10-31: numbers can be drawn for these dates again/ });
  const refused = await folio(`periods open INV 2026-09 --reason late --api-key admin-key --server ${server}`);
  t.match(refused.stderr, /CONFLICT.*permanently closed from 2026-07-01 to 2026-09-30/);
  t.match((await folio(`periods list INV -o table --server ${server}`)).stdout, /2026-07-01.+2026-09-30.+hard/);
});
