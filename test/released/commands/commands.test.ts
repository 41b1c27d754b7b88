import t from "tap";
import { RELEASES } from "../../cluster/harness/earlier-version.js";
import { IS_RELEASE, release, releasedSurface } from "../frozen-files.js";
import { compileProtocols } from "../protocols.js";
import { logContents } from "./contents.js";
import { HARMLESS } from "./harmless.js";
import { objections } from "./objections.js";

// During an upgrade, old and new nodes apply the same log. So anything that only this build can write into the log must
// wait for a new level. `logContents` lists all that it can write, and `objections` reports the additions that don't
// wait. HARMLESS has the justified exceptions. A token is a placeholder in a number template, such as {YYYY}.

const FROZEN = "log-contents";
const last = RELEASES.at(-1);
if (last === undefined) throw new Error("releases.json is empty");
const { commit, level } = last;

t.test(`every command, field, value and token that release ${commit} lacks needs level ${level + 1}`, async (t) => {
  const today = logContents(compileProtocols("proto"));
  const released = releasedSurface(FROZEN);
  const additions = today.filter(({ id }) => !released.has(id));
  const found = objections(additions, level, HARMLESS[commit] ?? []);
  t.same(found, [], 'see "Adding a field" in docs/adding-a-command.md');
  const ids = new Set(today.map(({ id }) => id));
  const lost = [...released].filter(([id]) => !ids.has(id) && !/ = \d+( characters)?$/.test(id));
  t.same(lost, [], "everything that the release has is still found, except for limits that have moved");
  // When a release is being made, record today's contents as the baseline for the next one.
  if (IS_RELEASE && t.passing()) release(FROZEN, new Map(today.map(({ id, name }) => [id, [`name=${name}`]])));
});

t.test(
  "a HARMLESS entry is rejected if it gives no reason, or if its addition already waits for a new level",
  async (t) => {
    const addition = (name: string, lowest: number) => ({ id: name, name, lowestLevel: () => lowest });
    const additions = [addition("note", 1), addition("other", 5), addition("held back", 6)];
    const reason = "apply never reads it";
    t.same(objections(additions, 5, [{ additions: /^note$/, reason }]), ["other needs only level 5"]);
    t.same(
      objections(additions, 5, [
        { additions: /^(note|other)$/, reason: "" },
        { additions: /^held back$/, reason },
      ]),
      [
        "/^(note|other)$/ is listed as harmless without a reason",
        "/^held back$/ is listed as harmless, but not needed",
      ],
    );
  },
);
