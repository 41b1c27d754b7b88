import { execFileSync } from "node:child_process";
import t from "tap";
import type { DefinitionChange } from "../../../../src/sequence/definition/definition.js";
import { NOWHERE } from "../../../sequence/world.js";
import { person } from "../harness/terminal-user.js";

const YEARLY = { resetRule: "yearly" } as const;
const IN_ORDER = { ...YEARLY, chronological: true } as const;
const SITE = "O'Neil $HOME `x`";

/** A prefix, its settings, and the first number of 30 March 2025 if the old system issued none. */
const CASES: readonly (readonly [string, DefinitionChange, string])[] = [
  ["RE", { ...YEARLY, template: "RE{YYYY}-{SEQ}", start: 100 }, "RE2025-100"],
  ["-D", { template: "D{YYYY}{MM}{DD}-{SEQ}", resetRule: "daily" }, "D20250330-1"],
  ["W", { template: "W{IYYY}{WW}-{SEQ}", resetRule: "weekly" }, "W202513-1"],
  ["L", { ...YEARLY, template: "L{YYYY}-{SEQ:AA001..ZZ999}" }, "L2025-AA001"],
  ["S", { ...YEARLY, template: "{SITE}/{YYYY}-{SEQ}", scope: "site" }, `${SITE}/2025-1`],
  ["T", { ...YEARLY, template: "{TYPE}:{YYYY}-{SEQ}", scope: "document_type" }, "-x:2025-1"],
  ["FR", { ...IN_ORDER, template: "FR{YYYY}-{SEQ}", profile: "france" }, "FR2025-1"],
  ["IN", { ...IN_ORDER, template: "IN{FY}-{SEQ}", fiscalYearStart: 4, profile: "india" }, "IN2025-1"],
  ["GIB", { ...IN_ORDER, template: "GIB{YYYY}{SEQ:9}", profile: "turkey" }, "GIB2025000000001"],
];

t.test("the command that a rejected draw for an earlier period prints opens that counter", async (t) => {
  const { world, script } = await person(t);
  for (const [prefix, change, first] of CASES) {
    world.configured(prefix, change);
    world.reset(prefix, 310, { scope: { ...NOWHERE, site: "HQ", documentType: "A" } });
    const draw = [
      "next",
      "--plain",
      "--document-date",
      "2025-03-30",
      "--site",
      SITE,
      "--document-type",
      "-x",
      "--",
      prefix,
    ];
    const { code, stderr } = await script(draw);
    t.equal(code, 4, stderr);
    const [, least = "", command = ""] =
      /\((\d+) if there are none\): folio (.*ended'(?: -- \S+ LAST)?)/.exec(stderr) ?? [];
    const words = execFileSync("sh", ["-c", `printf '%s\\n' ${command.replace("LAST", least)}`], { encoding: "utf8" });
    t.match(await script(words.trimEnd().split("\n")), { code: 0 }, command);
    t.equal((await script(draw)).stdout.trim(), first);
  }
});
