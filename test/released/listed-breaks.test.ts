import t from "tap";
import { commit, skip } from "./behaviour/baseline.js";
import { isListedBreak, missingSteps, notesSince } from "./listed-breaks.js";

const GONE = { failures: ["folio keys make is gone"], step: "Replace `keys make`" };

t.test("every listed break has its upgrade step in the release notes", { skip }, async (t) => {
  t.same(missingSteps(notesSince(commit)), []);
});

t.test("a listed break excuses only the failures that it names in full", async (t) => {
  t.ok(isListedBreak("folio keys make is gone", [GONE]));
  t.notOk(isListedBreak("folio keys make --role is gone", [GONE]));
  t.notOk(isListedBreak("folio keys", [GONE]));
});

t.test("an upgrade step counts only if it is new since the release", async (t) => {
  const step = "Replace `keys make` with `keys create`.";
  t.same(missingSteps({ before: "", after: step }, [GONE]), []);
  t.same(missingSteps({ before: "", after: "" }, [GONE]), [GONE.step]);
  t.same(missingSteps({ before: step, after: step }, [GONE]), [GONE.step]);
  t.same(missingSteps({ before: "", after: step }, [{ ...GONE, step: "" }]), [""]);
});
