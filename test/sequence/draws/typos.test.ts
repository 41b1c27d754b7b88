import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { configure, draw, NumberingWorld, seed } from "../world.js";

// Input that is probably a typo is rejected, and the error says how to proceed if it was intended.

t.test(
  "a draw doesn't auto-create a sequence whose prefix differs from an existing one only in letter case",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("INV", {});
    world.number("Mixed-Case.1");
    t.match(world.refused(draw("inv")), {
      code: "NOT_FOUND",
      field: "prefix",
      detail: /no sequence inv\. Did you mean INV/,
    });
    t.match(world.refused(draw("MIXED-case.1")), { detail: /Did you mean Mixed-Case\.1/ });
    await world.restart();
    t.match(world.refused(draw("Inv")), { detail: /Did you mean INV/ });
    t.match(world.apply(configure("inv", {})), { created: true }, "the sequence can still be created explicitly");
    t.equal(world.number("inv"), "inv000001", "the explicitly created sequence issues numbers");
    t.equal(world.number("INV"), "INV000001");
    t.equal(world.number("INVOICE"), "INVOICE000001");
  },
);

t.test(
  "the check for prefixes that differ only in case covers pre-upgrade sequences, without breaking existing ones",
  async (t) => {
    const world = new NumberingWorld();
    // The typo checks came with level 2, so level 1 still creates both SG and sg.
    world.level = 1;
    for (const prefix of ["SG", "sg", "po"]) world.number(prefix);
    world.level = NEWEST_LEVEL;
    t.equal(world.number("sg"), "sg000002");
    t.equal(world.number("SG"), "SG000002");
    t.match(world.refused(draw("PO")), { detail: /Did you mean po/ });
    world.apply(seed({ autoCreate: false }));
    t.match(world.refused(draw("PO")), { code: "NOT_FOUND", detail: "there is no sequence PO" });
  },
);

t.test("a document dated years from today is rejected unless the sequence allows any date", async (t) => {
  const world = new NumberingWorld();
  const dated = (documentDate: string) => draw("TYC", { documentDate });
  t.match(world.refused(dated("2062-12-18")), {
    code: "VALIDATION_ERROR",
    field: "documentDate",
    detail: /a year in the future/,
  });
  t.match(world.refused(dated("1926-11-20")), {
    detail: /more than ten years in the past.*set any_date on the sequence TYC/,
  });
  for (const near of ["2027-11-20", "2016-11-21", "2026-11-20"])
    t.match(world.apply(dated(near)), { kind: "drawn" }, near);
  world.number("CHR");
  world.refused(draw("CHR", { documentDate: "2062-12-18" }));
  world.configured("CHR", { template: "{PREFIX}{YYYY}{MM}-{SEQ:4}", resetRule: "monthly" });
  t.equal(
    world.number("CHR", { documentDate: "2027-01-01" }),
    "CHR202701-0001",
    "the rejected date doesn't affect later periods",
  );
  world.configured("OLD", { anyDate: true });
  t.equal(world.number("OLD", { documentDate: "1926-11-20" }), "OLD000001");
});
