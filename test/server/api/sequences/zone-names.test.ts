import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { expandZone } from "../../../../src/server/api/sequences/zone-transitions.js";
import { person } from "../../../tools/cli/harness/terminal-user.js";

t.test("a new time zone must be UTC or have a slash in its name", async (t) => {
  const { callRest, script } = await person(t);
  for (const zone of ["BST", "AST", "NST", "CST", "IST", "GMT", "Japan"]) {
    for (const prefix of ["INV", "NEW"]) {
      const { status, body } = await callRest("POST", `/sequences/${prefix}`, { time_zone: zone });
      t.match({ status, body }, { status: 400, body: { errors: [{ field: "time_zone" }] } }, `${zone} for ${prefix}`);
    }
  }
  for (const zone of ["utc", "Europe/London", "Asia/Kolkata"]) {
    t.equal((await callRest("POST", "/sequences/INV", { time_zone: zone })).status, 200, zone);
  }
  t.match(await script("config set INV --time-zone BST"), { code: 2, stderr: /such as Europe\/London/ });

  const file = join(t.testdir(), "sequences.yaml");
  writeFileSync(file, "sequences:\n  FIRST:\n    start: 5\n  UK:\n    time_zone: BST\n");
  t.match(await script(["apply", file]), { code: 2, stderr: /line 4: UK: time_zone must be UTC or/ });
  t.equal((await callRest("GET", "/sequences/FIRST")).status, 404, "nothing of the file was applied");
});

t.test("a stored abbreviation can be sent back and applied, also to a new tenant's copy", async (t) => {
  const { callRest, script, world } = await person(t);
  world.configured("UK", { ...expandZone("BST"), perTenant: true });
  for (const prefix of ["UK", "acme:UK"]) {
    t.equal((await callRest("POST", `/sequences/${prefix}`, { time_zone: "BST", start: 2 })).status, 200, prefix);
  }
  const file = join(t.testdir(), "sequences.yaml");
  writeFileSync(file, "sequences:\n  UK:\n    time_zone: BST\n    start: 5\n");
  t.match(await script(["apply", file]), { code: 0 });
  t.match((await callRest("GET", "/sequences/UK")).body, { time_zone: "BST", start: 5 });
  t.equal((await callRest("POST", "/sequences/UK", { time_zone: "IST" })).status, 400, "another abbreviation");
});

t.test("a change to Etc/GMT+8 says that the zone is west of Greenwich", async (t) => {
  const { script } = await person(t);
  t.match(await script("config set INV --time-zone Etc/GMT+8"), { code: 0, stderr: /Etc\/GMT\+8 is UTC-8, west/ });
  t.match(await script("config set NEW --time-zone Etc/GMT-8 --dry-run"), { stderr: /Etc\/GMT-8 is UTC\+8, east/ });
  t.notMatch((await script("config set INV --time-zone Etc/GMT+8")).stderr, /Greenwich/, "only when it changes");
});
