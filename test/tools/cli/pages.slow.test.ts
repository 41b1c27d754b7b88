import t from "tap";
import { connect } from "../../../src/tools/cli/base/connection.js";
import { continuationAdvice } from "../../../src/tools/lists/deleted.js";
import { readDocumentUse } from "../../../src/tools/lists/reconciling/issued-numbers.js";
import { NOBODY, type NumberingWorld, reset, voided } from "../../sequence/world.js";
import { person } from "./harness/terminal-user.js";

/** Draws more numbers than a node scans for one page of results, so that a filtered first page comes back empty. */
function drawMany(world: NumberingWorld, prefix: string): void {
  for (let count = 0; count < 600; count++) world.number(prefix);
}

const explanation = (prefix: string, reason: string, documentRef = "") =>
  ({ kind: "explain", provenance: NOBODY, prefix, reason, documentRef }) as const;

t.test("`folio audit` reads on until it has a record, or the trail ends", async (t) => {
  const { world, script, atTerminal } = await person(t);
  world.configured("SG", {});
  drawMany(world, "SG");
  world.number("SG", { documentRef: "D" });
  world.apply(voided("SG", 5));
  t.match(JSON.parse((await script("audit SG --document-ref D")).stdout), { records: [{ document_ref: "D" }] });
  t.same(JSON.parse((await script("audit SG --generated-by nobody")).stdout), { records: [], next: null });
  t.equal((await atTerminal("audit SG --generated-by nobody")).stdout, "No records.\n");
});

t.test("`folio validate` fails for a problem after its first page", async (t) => {
  const { world, script } = await person(t);
  for (let place = 0; place < 101; place++) world.number(`A${place}`);
  t.equal((await script("validate")).code, 0);
  world.number("Z");
  world.reset("Z", 0, { force: true });
  world.number("Z");
  const { code, stdout, stderr } = await script("validate");
  t.equal(code, 1);
  t.match(stderr, "Z has a problem on a later page: run folio validate Z");
  t.equal(JSON.parse(stdout).series.length, 100, "it still prints one page");
  t.equal((await script("validate --limit 10")).code, 0, "a page that was asked for is judged alone");
});

t.test(
  "`folio doctor` finds the explanation for a duplicate number beyond the first page of explanations",
  async (t) => {
    const { world, script } = await person(t);
    world.number("Z");
    world.apply(reset("Z", 0, { force: true }));
    world.number("Z", { documentRef: "D" });
    world.apply(explanation("Z", "trial data"));
    for (let count = 0; count < 101; count++) world.apply(explanation("Z", "a copy", "D"));
    t.match((await script("doctor")).stdout, "Explained as: trial data");
  },
);

t.test("`folio keys create` doesn't report a sequence as missing if a thousand others precede it", async (t) => {
  const { world, script } = await person(t);
  world.configured("A", { perTenant: true });
  for (let place = 0; place < 1000; place++) world.number(`B${place}`);
  const { stderr } = await script("keys create erp --prefixes INV,acme");
  t.same(stderr.match(/there is no sequence \w+/g), ["there is no sequence acme"]);
});

t.test("an import finds a sequence's draws behind a page of other records", async (t) => {
  const { world, app } = await person(t);
  const client = connect({ server: app.listeningOrigin, apiKey: "admin-key", output: "json" });
  world.configured("DN", { perTenant: true });
  world.number("acme:DN", { documentRef: "D" });
  for (let count = 0; count < 600; count++) world.apply(explanation("acme:DN", "a copy"));
  // `readDocumentUse` checks whether draws name documents. `continuationAdvice` suggests the reset that would continue
  // the sequence's numbers after a deletion.
  t.same(await readDocumentUse(client, "*:DN"), { usesDocuments: true });
  t.match(await continuationAdvice(client, "acme:DN"), "folio reset acme:DN 1 ");
});
