import t, { type Test } from "tap";
import { stopClock } from "../../../support/clock.js";
import { person } from "../harness/terminal-user.js";

const BOTH_READINGS =
  /0150 is read as the counter 150 \(H-0096\), but it is also the text of the counter 336 \(H-0150\)/;

/** INV restarts yearly, H counts in hexadecimal, L has letters, and S has a counter for each site. */
async function office(t: Test) {
  stopClock(t, Date.UTC(2026, 5, 15));
  const user = await person(t);
  user.world.configured("H", { template: "H-{SEQ:0000..FFFF}" });
  user.world.configured("L", { template: "L-{SEQ:AA001..ZZ999}" });
  user.world.configured("S", { template: "{SITE}/{SEQ:3}", scope: "site" });
  const json = async (line: string) => {
    const { code, stdout, stderr } = await user.script(line);
    t.equal(code, 0, `${line} ${stderr}`);
    return JSON.parse(stdout);
  };
  return { ...user, json };
}

t.test("a reset takes a counter's text or a full number, and shows the next number", async (t) => {
  const { json } = await office(t);
  for (const [move, value, next] of [
    ["H H-0150", 336, "H-0151"],
    ["H 01AF", 431, "H-01B0"],
    ["L AC698", 2696, "L-AC699"],
    ["INV 7", 7, "INV2026-0008"],
    ["INV INV2026-4710", 4710, "INV2026-4711"],
    ["INV INV2025-0030 --period 2025", 30, "INV2025-0031"],
    ["S HQ/020 --site HQ", 20, "HQ/021"],
  ]) {
    t.has(await json(`reset ${move} --reason old`), { new_value: value, next_full_number: next });
  }
});

t.test("a text of another period, scope or format is rejected", async (t) => {
  const { script, json } = await office(t);
  for (const [line, stderr] of [
    ["reset INV INV2025-0030 --reason old", /belongs to the period 2025, not to 2026/],
    ["reset INV INV2026-0030 --period 2025 --reason old", /belongs to the period 2026, not to 2025/],
    ["reset S HQ/020 --site NY --reason old", /belongs to the site HQ, not to NY/],
    ["reset S HQ/020 --reason old", /site/],
    ["reset INV 9007199254740992 --reason old", /must be an integer from 0 to 9007199254740991/],
    ["reset L AC69 --reason old", /the new value must be an integer .* L \(L-\{SEQ:AA001/],
    ["config set INV --start INV2025-0030", /start is INV2025-0030, which belongs to the period 2025/],
    ["config set INV --start INV2026-0030 --time-zone Berln", /time_zone must be/],
    ["config set S --start HQ/020", /applies to every site/],
    ["config set H --maximum 1e3", /maximum must be an integer/],
  ] as const) {
    t.match(await script(line), { code: 2, stderr }, line);
  }
  t.has(await json("next INV"), { full_number: "INV2026-0001" });
  t.has(await script("void INV --counter INV2026-0001 --period 2025 --reason typo"), { code: 4 });
});

t.test("digits with two readings stay an integer: a terminal asks, and a script needs --yes", async (t) => {
  for (const line of [
    "reset H 0150 --force --reason old",
    "config set H --start 0150",
    "void H --counter 0150 --reason x",
  ]) {
    const { script, atTerminal, json } = await office(t);
    await json("batch H 400");
    const records = async () => (await json("audit H")).records.length;
    const before = await records();
    t.match(await atTerminal(line, "n\n"), { code: 2, stderr: BOTH_READINGS }, line);
    t.match(await script(line), { code: 2, stderr: BOTH_READINGS }, line);
    t.equal(await records(), before);
    t.match(await script(`${line} --yes`), {
      code: 0,
      stderr: BOTH_READINGS,
      stdout: /"(new_value|start|counter)": 150,/,
    });
    t.has(await atTerminal(line.replace("0150", "0151"), "y\n"), { code: 0 });
    t.has(await atTerminal(`${line.replace("0150", "0152")} --yes`), { code: 0 });
    t.has(await atTerminal(line.replace("0150", "153")), { code: 0, stderr: "" });
  }
});

t.test("both readings also explain a rejection", async (t) => {
  const { script, json } = await office(t);
  await json("batch H 200");
  t.match(await script("reset H 0150 --reason old --yes"), { code: 4, stderr: BOTH_READINGS });
});

t.test("settings and ranges are read in the format that the sequence will have", async (t) => {
  const { json } = await office(t);
  t.has(await json("config set N --template N-{SEQ:0000..FFFF} --start N-0151 --maximum 0FFF"), {
    start: 337,
    maximum: 4095,
    next_full_number: "N-0151",
  });
  t.has(await json("config get N"), { start: 337, start_text: "0151", maximum_text: "0FFF" });
  t.has(await json("config set INV --padding 5 --start INV2026-04711"), { start: 4711 });
  await json("config set L --per-tenant");
  t.has(await json("config set acme:L --start AB001"), { start: 1000 });
  await json("config set *:L --maximum L-AB999 --yes");
  t.has(await json("config get acme:L"), { maximum: 1998 });
  await json('config set FE --template FE{SEQ} --ranges [{"start":"FE1","maximum":9}]');
  await json("config add-range FE FE501 FE600");
  t.match(await json("config remove-range FE FE1"), { ranges: [{ start: 501, maximum: 600 }] });
});

t.test("--counter takes a text, unless an earlier format wrote that counter differently", async (t) => {
  const { json, script } = await office(t);
  await json("batch H 50");
  t.has(await json("void H --counter H-0020 --reason lost"), { full_number: "H-0020", counter: 32 });
  t.has(await json("confirm H --counter 001A"), { full_number: "H-001A" });
  const { reservation_id: id } = await json("reserve L --count 3 --ttl 60");
  t.has(await json(`confirm ${id} --counter AA002`), { full_number: "L-AA002" });
  t.has(await json(`confirm ${id} --counter L-AA003`), { full_number: "L-AA003" });
  await json("config set H --template G-{SEQ:0000..ZZZZ}");
  t.match(await script("void H --counter 001B --reason lost"), { code: 2, stderr: /give the full number/ });
});

t.test("adding or removing a range shows the next number", async (t) => {
  const { json, script } = await office(t);
  await json("config set FE --template FE{SEQ} --start 101 --maximum 200");
  t.has(await json("config add-range FE 501 600"), { next_full_number: "FE101" });
  t.match((await script("config remove-range FE 101 -o table")).stdout, "The next number is FE501.");
});

t.test("at a terminal, the audit trail shows a reset in the format of its time", async (t) => {
  const { atTerminal, script, world } = await person(t);
  for (const line of [
    "config set H --template H-{SEQ:0000..FFFF}",
    "reset H H-0150 --reason old",
    "config set H --template G-{SEQ:0000..ZZZZ}",
    "reset H G-00ZZ --reason old",
  ]) {
    t.has(await script(line), { code: 0 }, line);
    world.time += 1000;
  }
  const line = "audit H --kind reset -o table";
  t.match((await atTerminal(line)).stdout, /336 \(0150\).*336 \(009C\).*1295 \(00ZZ\)/s);
  t.notMatch((await script(line)).stdout, "(0150)");
});
