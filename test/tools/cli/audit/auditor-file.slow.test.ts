import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { verifyAuditorFile } from "../../../../src/tools/verify/auditor-file.js";
import { parseCheckpoints } from "../../../../src/tools/verify/checkpoint.js";
import { ReportCheck } from "../../../../src/tools/verify/report.js";
import { batch, DAY_MS, draw, NOBODY, release, reserve, voided } from "../../../sequence/world.js";
import { ownSigner } from "../../../server/api/harness/signer.js";
import { folioProcess } from "../harness/subprocess.js";
import { person } from "../harness/terminal-user.js";

type Path = readonly string[];

/** Every copy of a JSON value in which one value is changed, removed or added. */
function* edits(value: unknown, path: Path = []): Generator<{ path: string; edited: unknown }> {
  const edit = (edited: unknown, how: string) => ({ path: `${path.join(".")} ${how}`, edited });
  if (typeof value === "number") yield* [edit(value + 1, "raised"), edit(String(value), "as text")];
  else if (typeof value === "string") yield* [edit(`${value} `, "longer"), edit(null, "null")];
  else if (typeof value === "boolean" || value === null) yield edit(!value, "negated");
  else if (Array.isArray(value)) {
    yield edit([...value, value.at(-1) ?? {}], "extended");
    for (const [place, item] of value.entries()) {
      yield edit(value.toSpliced(place, 1), `without ${place}`);
      for (const one of edits(item, [...path, String(place)])) yield { ...one, edited: value.with(place, one.edited) };
    }
  } else {
    yield edit({ ...Object(value), note: "approved" }, "extended");
    for (const [name, field] of Object.entries(Object(value))) {
      const { [name]: _, ...rest } = Object(value);
      yield edit(rest, `without ${name}`);
      for (const one of edits(field, [...path, name]))
        yield { ...one, edited: { ...Object(value), [name]: one.edited } };
    }
  }
}

t.test("the auditor's file saved by `folio close`", async (t) => {
  // `script` runs a `folio` command with piped output, and `atTerminal` as if on a terminal. `world` is the node's
  // state machine.
  const { world, script, atTerminal } = await person(t);
  const folder = t.testdir();
  const path = (name: string) => join(folder, name);
  const inYear = { period: "2026" };
  world.entry([batch("INV", 2, { documentDate: "2026-10-30" }), draw("SECRET")]);
  world.time = Date.UTC(2026, 10, 30, 23, 30);
  world.entry([
    draw("INV", { documentRef: "order-3" }),
    draw("SECRET"),
    draw("INV", { documentRef: "Bücher" }),
    reserve("INV", 1000),
  ]);
  world.reset("INV", 8);
  world.configured("INV", { timeZone: "Europe/Berlin", zoneTransitions: [{ from: 0, offsetSeconds: 3600 }] });
  world.entry([draw("INV"), batch("INV", 2, { documentDate: "2026-11-30" })]);
  world.time += DAY_MS;
  world.entry([
    voided("INV", 4, { ...inYear, date: "2026-11-30" }),
    release({ prefix: "INV", counter: 10, ...inYear }),
  ]);
  world.apply({ kind: "explain", prefix: "INV", documentRef: "order-3", reason: "printed twice", provenance: NOBODY });
  const closed = await script(["close", "INV", "2026-11", "--hard", "--yes", "--folder", folder]);
  t.match(closed, { code: 0, stderr: /^October 2026 is still open/ });
  const text = readFileSync(path("INV-2026-11.json"), "utf8");
  const file = JSON.parse(text);
  const verifyEdited = (edited: string, ...before: string[]) => {
    writeFileSync(path("edited.json"), edited);
    return atTerminal(["verify", ...before, path("edited.json")]);
  };

  await t.test("the auditor's file verifies offline and contains no data from other sequences", async (t) => {
    t.has(file, { total: 5, void: 1, released: 2, skipped: 3 });
    t.match(await verifyEdited(text), {
      code: 0,
      stdout: /The figures for November 2026 match the records. Count: 5 /,
    });
    t.notMatch(text, "SECRET");
    const { publicKey: otherKey } = await ownSigner().sign("");
    t.match(await verifyEdited(text, "--key", otherKey), { code: 4, stdout: /a different key/ });
  });

  await t.test("any edit to the auditor's file fails verification", async (t) => {
    const all = [...edits(file)];
    const options = { others: [], trustedKeys: undefined };
    const missed: typeof all = [];
    for (const edit of all) {
      const found = await verifyAuditorFile(() => [Buffer.from(JSON.stringify(edit.edited))], options);
      if (!found?.report.faults.length) missed.push(edit);
    }
    t.ok(all.length > 500, `${all.length} edits`);
    t.same(
      missed.map(({ path }) => path),
      [],
    );
    t.match(await verifyEdited(JSON.stringify({ ...file, total: 2, gaps: [] })), {
      code: 4,
      stdout: /total is 2, but the records show 5.*gaps has 0 entries/s,
    });
    t.match(await verifyEdited(text.replace('"total"', '"total": 2, "total"')), { code: 4, stdout: /appears twice/ });
    t.match(await verifyEdited(text.slice(0, -9)), { code: 4, stderr: /truncated/ });
  });

  await t.test("the auditor's file verifies in any layout, but not with a repeated or hidden field", async (t) => {
    const { records, ...report } = file;
    for (const same of [`\ufeff${text.replaceAll("\n", "\r\n")}`, JSON.stringify({ records, ...report })]) {
      t.match(await verifyEdited(same), { code: 0 });
    }
    const forgeries = [
      text.replace('"records": [', '"records": [], "records": ['),
      text.replace(/\}\n$/, ', "records": []}'),
      text.replace(/\}\n$/, ', "total": 5}'),
      text.replace('"document_ref":"order-3"', '"document_ref":"other",$&'),
      text.replace('"document_ref":"order-3"', '"__proto__":{},$&'),
      text.replace('"total"', '"__proto__": {}, "total"'),
      text.replace('"total"', '"\\u0074otal": 2, "total"'),
      `${text}{}`,
    ];
    for (const forged of forgeries) t.match(await verifyEdited(forged), { code: 4 });
  });

  await t.test("an export can be verified against the checkpoint in the auditor's file", async (t) => {
    await script(["export", "INV", path("INV.ndjson")]);
    t.match(await verifyEdited(text, path("INV.ndjson"), "--checkpoint"), { code: 0, stdout: /match the records/ });
    t.match(await verifyEdited(JSON.stringify({ ...file, void: 0 }), path("INV.ndjson"), "--checkpoint"), {
      code: 4,
      stdout: /void is 0/,
    });
    const repeated = text.replace('"total"', '"total": 2, "total"');
    t.match(await verifyEdited(repeated, path("INV.ndjson"), "--checkpoint"), { code: 2, stderr: /appears twice/ });
  });

  await t.test("an auditor's file and a long export give the same result through a pipe", async (t) => {
    const padding = `${" ".repeat(2 ** 21)}\n`;
    for (const input of [text, text + padding]) t.match(await folioProcess("verify -", {}, { input }), { code: 0 });
    const long = readFileSync(path("INV.ndjson"), "utf8").replace(/.*\n$/, `${padding}$&`);
    writeFileSync(path("long.ndjson"), long);
    const piped = await folioProcess("verify -", {}, { input: long });
    t.equal(piped.stdout, (await script(["verify", path("long.ndjson")])).stdout);
    const utf16 = Buffer.from(`\ufeff${long}`, "utf16le");
    t.equal((await folioProcess("verify -", {}, { input: utf16 })).stdout, piped.stdout, "also in UTF-16");
    t.match(await folioProcess("verify -", {}, { input: JSON.stringify({ ...file, total: 2 }) }), { code: 4 });
  });

  await t.test("the auditor's file starts with the first record that affects its period", async (t) => {
    await script(["close", "INV", "2026-12", "--yes", "--folder", folder]);
    const verified = JSON.parse((await script(["verify", path("INV-2026-12.json")])).stdout);
    t.has(verified, { valid: true, first_record: 7, checked_reports: 1 });
  });

  await t.test("the auditor's file for a month without records verifies", async (t) => {
    await script(["close", "INV", "2026-03", "--yes", "--folder", folder]);
    t.match(await atTerminal(["verify", path("INV-2026-03.json")]), { code: 0, stdout: /Count: 0 / });
  });
});

t.test("a report from an earlier version can still be verified against an export", async (t) => {
  const { atTerminal } = await person(t);
  const [saved, exported] = ["INV-2020-11.json", "INV.ndjson"].map((name) => join("test/tools/verify/unsealed", name));
  const text = readFileSync(String(saved), "utf8");
  t.match(await atTerminal(`verify ${exported} --checkpoint ${saved}`), { code: 0, stdout: /match the records/ });
  t.match(await atTerminal(`verify ${saved}`), { code: 2, stderr: /doesn't include its records.*folio export INV/ });
  const copy = join(t.testdir({ "my report.json": text }), "my report.json");
  t.match((await atTerminal(["verify", copy])).stderr, `folio verify - --checkpoint "${copy}"`);

  const records = readFileSync(String(exported), "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  const [checkpoint] = parseCheckpoints(JSON.parse(text), undefined);
  const figures = [...edits(JSON.parse(text))].filter(({ path }) =>
    /^(?!checkpoints|earlier|omitted).* (raised|without \d+)$/.test(path),
  );
  const missed = figures.filter(({ edited }) => {
    const check = new ReportCheck(Object(edited), checkpoint, () => [{ from: 0, offsetSeconds: 3600 }]);
    for (const record of records) check.read(record);
    return check.end().length === 0;
  });
  t.ok(figures.length > 40, `${figures.length} edits`);
  t.same(
    missed.map(({ path }) => path),
    [],
  );
});
