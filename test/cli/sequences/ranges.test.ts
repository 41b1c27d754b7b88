import t from "tap";
import { person } from "../harness/terminal-user.js";

t.test("a range is added after the one that the old settings describe, and removed again", async (t) => {
  const { script, world } = await person(t);
  world.configured("FE", { template: "FE{SEQ}", start: 101, maximum: 102 });
  world.number("FE");
  const listed = "start,maximum,valid_from,valid_until\n101,102,,\n501,600,,2099-12-31\n";
  for (const attempt of ["first", "repeated"]) {
    const { stdout } = await script("config add-range FE 501 600 --valid-until 2099-12-31 -o csv");
    t.equal(stdout.replace(/[\r\ufeff]/g, ""), listed, attempt);
  }
  t.match(await script("config add-range FE 550 650"), { code: 2, stderr: /must not overlap/ });
  t.match(await script("config remove-range FE 101"), { code: 4, stderr: /range in use/ });
  t.same([world.number("FE"), world.number("FE")], ["FE102", "FE501"]);
  t.match(await script("config remove-range FE 101"), { code: 0 });
  t.match(await script("config remove-range FE 101"), { code: 3, stderr: /no range that starts at 101/ });
  t.match(await script("config remove-range FE 501"), { code: 4, stderr: /only range/ });
  t.match(await script(["config", "set", "FE", "--ranges", '[{"start":501,"maximum":510}]']), {
    stdout: /"maximum": ?510/,
  });
  t.match(await script("config set FE --ranges 1-5"), { code: 2, stderr: /expected a JSON list/ });
});

t.test("a range can be added to a tenant's copy before its first draw", async (t) => {
  const { script, world } = await person(t);
  world.configured("FE", { template: "FE{SEQ}", perTenant: true });
  t.match(await script("config add-range acme:FE 501 600"), { code: 0 });
  t.same([world.number("acme:FE"), world.number("globex:FE")], ["FE501", "FE1"]);
});
