import t from "tap";
import { linksOfBlock } from "../../../src/raft/state-machine/journal.js";
import { BackupCheck } from "../../../src/tools/verify/backup.js";
import { draw, NumberingWorld } from "../../sequence/world.js";

t.test("verify detects an altered, removed, added or moved journal entry", async (t) => {
  const world = new NumberingWorld();
  for (let count = 0; count < 6; count++) world.entry([draw("A"), draw("B")]);
  // The journal's rows have keys that start with "j/". "j0" is the first key after them.
  const rows: Row[] = (await world.scan("j/", "j0")).map(({ key, value }) => ({ key, value }));
  t.equal(rows.length, 6);
  // A checkpoint for the fifth entry. `link` is that entry's hash, which also covers all earlier entries.
  const { index, link } = linksOfBlock(rows[4]?.value ?? new Uint8Array(0));
  const checkpoint = { clusterId: "", prefix: "", record: index, link, time: "", publicKey: "" };
  const check = (changed: readonly Row[]) => {
    const backupCheck = new BackupCheck([checkpoint]);
    for (const row of changed) backupCheck.read(row);
    return backupCheck.end();
  };
  // A backup also has rows outside the journal, such as this definition. The check ignores them.
  t.match(check([{ key: "m1/d/A", value: Buffer.from("x") }, ...rows]), {
    entries: 6,
    last: 6,
    provenTo: 5,
    faults: [],
  });
  const [one, two, three, four, five, six] = rows as [Row, Row, Row, Row, Row, Row];
  const altered = Buffer.from(three.value);
  altered[altered.length - 1] = (altered.at(-1) ?? 0) ^ 1;
  t.match(check([one, two, { ...three, value: altered }, four, five, six]).faults, [/entry 4 does not follow entry 3/]);
  const broken = check([one, two, { ...three, value: Buffer.from("no block") }, four, five, six]);
  t.match(broken.faults, [/^j\/0+3 is not a valid journal entry/, /entry 4 does not follow entry 2/]);
  t.match(check([one, two, four, five, six]).faults, [/entry 4 does not follow entry 2/]);
  t.match(check([one, two, three, three, four, five, six]).faults, [/entry 3 does not follow entry 3/]);
  t.match(check([one, three, two, four, five, six]).faults, [/entry 3/, /entry 2/, /entry 4/]);
  t.match(check([one, two, three, four]).faults, [/to entry 5, which is missing/]);
});

interface Row {
  readonly key: string;
  readonly value: Uint8Array;
}
