import { join } from "node:path";
import t from "tap";
import { draw, NOWHERE, reset } from "../../../sequence/world.js";
import { person } from "../harness/terminal-user.js";

t.test("`folio explain` gives skipped numbers a reason, and the auditor's file with it verifies", async (t) => {
  const { world, script, atTerminal } = await person(t);
  world.configured("I", { template: "{SITE}{YYYY}-{SEQ}", scope: "site", resetRule: "yearly" });
  const scope = { ...NOWHERE, site: "A" };
  world.entry([draw("I", { scope }), reset("I", 499, { scope }), reset("I", 9, { scope, reason: "typo" })]);
  const { stderr } = await script("void I --counter 2 --site A --reason spoilt");
  const [, advised = ""] = /folio (explain .*) TEXT/.exec(stderr) ?? [];
  t.match(await atTerminal(`${advised} advised`), { code: 0, stdout: /recorded as \d+-0/ });
  t.match(await script("explain I A2026-3 A2026-4 --reason texts --generated-by ada"), { code: 0 });
  t.match(await script("explain I --counter 5 --last-counter 7 --site A --reason counters"), { code: 0 });
  t.match(
    (await atTerminal("gaps I")).stdout,
    /2\W+2\W.*advised.*3\W+4\W.*texts\W+ada.*5\W+7\W.*counters.*8\W+9\W.*because/s,
  );
  t.match((await atTerminal("audit I --kind explained")).stdout, /explained\W+I\W+5\W+7\W/);

  const folder = t.testdir();
  world.time = Date.UTC(2026, 11, 2);
  t.match(await script(["close", "I", "2026-11", "--yes", "--folder", folder]), { code: 0 });
  t.match(await atTerminal(["verify", join(folder, "I-2026-11.json")]), { code: 0, stdout: /match the records/ });
});

t.test("`folio explain` takes a document or a sequence, and rejects options that it would ignore", async (t) => {
  const { world, script } = await person(t);
  world.configured("I", { template: "I-{SEQ}" });
  world.entry([draw("I", { documentRef: "bill" }), reset("I", 9)]);
  for (const [given, code, stderr] of [
    ["I-2 --counter 3", 2, /only one of/],
    ["--last-counter 3", 2, /--last-counter requires --counter/],
    ["I-2 --site A", 2, /--site requires --counter/],
    ["--counter I-2 --last-counter 3", 2, /both ends/],
    ["--counter 10", 3, /folio gaps I --state skipped/],
    ["--document-ref bill", 0, /^$/],
    ["", 0, /^$/],
  ] as const) {
    t.match(await script(`explain I --reason why ${given}`.trim()), { code, stderr }, given);
  }
  t.match(JSON.parse((await script("audit I --kind explained -o json")).stdout).records, {
    length: 2,
    0: { document_ref: "bill" },
  });
});
