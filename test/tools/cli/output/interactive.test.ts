import t from "tap";
import { person } from "../harness/terminal-user.js";

t.test("output is condensed on a terminal and complete in a pipe", async (t) => {
  const { atTerminal, script } = await person(t);
  t.same(await atTerminal("next INV"), { code: 0, stdout: "INV2026-0001\n", stderr: "" });
  t.match((await atTerminal("next INV -o table")).stdout, /counter +│ 2/);
  t.match(JSON.parse((await script("next INV")).stdout), { counter: 3 });

  const { stdout: status } = await atTerminal("status INV");
  t.match(status, "INV2026-0004");
  t.notMatch(status, /redis|queue|database|last_audit/);
  t.match((await atTerminal("status INV -o json")).stdout, "redis_healthy");
  t.match((await script("status INV -o table")).stdout, "redis_healthy");

  const lists = ["gaps INV", "periods list INV", "keys list", "summary INV --period 2020"];
  t.same(
    (await Promise.all(lists.map((line) => atTerminal(line)))).map(({ stdout }) => stdout),
    ["No gaps.\n", "No closed periods.\n", "No keys.\n", "No numbers.\n"],
  );
  t.match((await script("gaps INV -o table")).stdout, "REASON");
  t.match(await atTerminal(["keys", "list", "--api-key", ""]), { code: 5, stderr: /set FOLIO_API_KEY/ });
});

t.test("a prefix that looks like a typo requires confirmation in a terminal", async (t) => {
  const { atTerminal, script, callRest } = await person(t);
  for (const line of ["next INVV", "batch IVN 2", "reserve INB --ttl 60", "next inv"]) {
    t.match(
      await atTerminal(line, "\n"),
      { code: 2, stdout: /^$/, stderr: /Did you mean INV\?.*nothing was drawn/s },
      line,
    );
  }
  t.match(await atTerminal("next CN", "y\n"), {
    stdout: "CN000001",
    stderr: /^Sequence CN does not exist.\nCreate CN\?/,
  });
  const created = async (line: string) => JSON.parse((await script(line)).stdout).created;
  const lines = [
    ...["a", "b", "a", "b"].map((ref) => `next INVV --document-ref ${ref}`),
    "batch IVN 2",
    "reserve INB --ttl 60",
  ];
  t.same(
    await Promise.all(lines.map(created)),
    [true, undefined, true, undefined, true, true],
    "a retry gets the same response",
  );

  const findings = async () => (await atTerminal("doctor")).stdout.match(/^sequence \w+(?=: .*typo for INV\.)/gm);
  t.same(await findings(), ["sequence INB", "sequence INVV", "sequence IVN"]);
  const advice = /^sequence INVV: .*/m.exec((await atTerminal("doctor")).stdout)?.[0] ?? "";
  t.notMatch(advice, /delete|--force/, "the advice can't lead to repeated numbers");
  await script(/folio (config set INVV [\w-]+)/.exec(advice)?.[1] ?? "");
  t.match(await script("next INVV"), { code: 4, stdout: /^$/ }, "a draw with the same typo is now rejected");
  await script("config set INB --active");
  await callRest("POST", "/sequences/IVN", {});
  t.equal(await findings(), null, "each suggested fix clears its finding");
});

t.test(
  "setting `start` on a yearly sequence warns that it applies every year, and explains how to apply it only once",
  async (t) => {
    const { script, world } = await person(t);
    const { stdout } = await script("config set RE --template RE{YYYY}-{SEQ} --reset-rule yearly --start 4712");
    const [, advice = ""] = /restarts yearly at 4712.*run: folio (.*)/.exec(JSON.parse(stdout).message) ?? [];
    await script("config set RE --start 1 --yes");
    await script(advice);
    t.same([world.number("RE"), world.number("RE", { documentDate: "2027-01-01" })], ["RE2026-4712", "RE2027-1"]);
  },
);

t.test("creating the first API key warns that unauthenticated calls will be rejected from then on", async (t) => {
  const { atTerminal, script, world, callRest } = await person(t);
  world.time = Math.max(world.time, Date.now());
  const keyless = async () => (await callRest("POST", "/next", { prefix: "INV" }, "")).status;
  await Promise.all([keyless(), keyless(), script("next INV")]);
  t.notMatch((await atTerminal("keys create boss --role administrator")).stderr, /had no API key/);
  for (const line of ["keys create till", "keys change boss --role operator"]) {
    t.match(await atTerminal(line, "n\n"), { code: 2, stderr: /2 draws had no API key in the last 24 hours/ }, line);
  }
  t.equal(await keyless(), 200);
  const made = await script("keys create till");
  t.match(made, { code: 0, stderr: /3 draws had no API key/ });
  t.match(JSON.parse(made.stdout), { key: /^folio_/, warning: /requests without an API key are rejected/ });
  t.equal(await keyless(), 401);
  t.match(await atTerminal("keys create shop"), { code: 0, stderr: /^API key for shop/ });
  t.equal((await callRest("POST", "/keys", { name: "erp", role: "drawer" })).body["warning"], undefined);
});
