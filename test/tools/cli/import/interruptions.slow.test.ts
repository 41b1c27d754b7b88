import t from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { WRITE } from "../harness/import-fixture.js";
import { CUT_OFF, LONG_DEADLINE } from "../harness/interrupted-import.js";
import { tenantOffice } from "../harness/tenant-office.js";

const numberAt = (counter: number) => `INV2026-${String(counter).padStart(4, "0")}`;

t.test("a draw after a partial import skips the listed numbers, and the rerun reports its document", async (t) => {
  const { script, list, callRest, failCommands } = await tenantOffice(t);
  const rows = Array.from({ length: 1500 }, (_, index) => `${numberAt(index + 1)},2026-03-15,order-${index + 1}`);
  const words = ["import", "acme:INV", list("Invoice no.,Date,Order", ...rows), ...WRITE, ...LONG_DEADLINE];
  // Interrupt the import after 1 000 numbers. "takeOver" is the log command that imports numbers.
  failCommands((command) => (command.kind === "takeOver" && command.first > 1000 ? CUT_OFF : undefined));
  t.match(await script(words), { stderr: /run the command again to continue/ });
  failCommands();
  t.match((await callRest("GET", "/status/acme:INV")).body, { next_full_number: "INV2026-1501" });
  t.match((await callRest("POST", "/next", { prefix: "acme:INV", document_ref: "order-1200" })).body, {
    counter: 1501,
  });
  t.match((await callRest("GET", "/gaps/acme:INV")).body["gaps"], [{ count: 500, reason: /^unfinished import/ }]);
  const rerun = await script(words);
  t.match(rerun, { code: 0, stderr: /order-1200 drew INV2026-1501 .* INV2026-1200 is imported without it/ });
  t.match(JSON.parse(rerun.stdout), {
    taken_over: 500,
    repeated: 1000,
    drawn_meanwhile: [{ document_ref: "order-1200", listed_number: "INV2026-1200", drawn_number: "INV2026-1501" }],
  });
  t.same((await callRest("GET", "/gaps/acme:INV")).body["gaps"], []);
  t.match((await callRest("POST", "/next", { prefix: "acme:INV", document_ref: "order-1200" })).body, {
    counter: 1501,
  });
  t.match((await callRest("GET", "/audit/acme:INV?document_ref=order-1200")).body["records"], [{ kind: "drawn" }]);
});

t.test("numbers whose response was lost count as imported", async (t) => {
  const { script, list, world, failCommands } = await tenantOffice(t);
  failCommands((command) => {
    world.apply(command);
    failCommands();
    return new OperatingFailure("OUTCOME_UNKNOWN", "The response was lost.");
  });
  const { stdout } = await script(["import", "acme:INV", list("Number", numberAt(1)), ...WRITE, "-o", "table"]);
  t.match(stdout, /^1 numbers were imported\.$/m);
});
