import { pino } from "pino";
import { Registry } from "prom-client";
import t from "tap";
import { EMPTY_SCOPE } from "../../../src/sequence/definition/template/template.js";
import { expandZone } from "../../../src/server/api/sequences/zone-transitions.js";
import { watchDraws } from "../../../src/server/node/tasks/warnings.js";
import { until } from "../../cluster/harness/wait.js";
import { draw } from "../../sequence/world.js";
import { person } from "../cli/harness/terminal-user.js";

const SITES = { scope: "site", template: "{SITE}-{SEQ}" } as const;
const TWO_SPELLINGS = "site=BER and site=ber of S differ only in letter case, and count separately";
const drawFor = (site: string) => draw("S", { scope: { ...EMPTY_SCOPE, site } });

t.test("the doctor names a zone's abbreviation, and sites that differ only in letter case", async (t) => {
  const { script, world } = await person(t);
  const notes = async () => (JSON.parse((await script("doctor")).stdout) as { notes: string[] }).notes.join("\n");
  world.configured("S", SITES);
  for (const site of ["BER", "HAM"]) world.apply(drawFor(site));
  t.notMatch(await notes(), /letter case|has the time zone/);

  world.apply(drawFor("ber"));
  world.configured("UK", expandZone("BST"));
  const text = await notes();
  t.match(text, TWO_SPELLINGS);
  t.match(text, "UK has the time zone BST, which Folio reads as Asia/Dhaka");
});

t.test("a node logs a site that differs only in letter case from one that drew through another node", async (t) => {
  const { backend, world } = await person(t);
  const lines: string[] = [];
  const logger = pino({ level: "warn" }, { write: (line) => lines.push(line) });
  const { onDrawn = [] } = watchDraws({ registry: new Registry() }, backend, logger);
  world.configured("S", SITES);
  world.apply(drawFor("BER"));
  for (const site of ["HAM", "ber", "ber"]) {
    const drawn = world.apply(drawFor(site));
    if (drawn.kind === "drawn") for (const listener of onDrawn) listener(drawn);
  }
  await until(() => lines.length > 0);
  t.match(lines, [TWO_SPELLINGS]);
});
