import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import t, { type Test } from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { WRITE } from "../harness/import-fixture.js";
import { person } from "../harness/terminal-user.js";

// `script` runs a `folio` command with piped output, and `atTerminal` as if on a terminal, with typed answers. `list`
// writes the CSV file to import. Without the options in `WRITE`, an import is only a preview.

const SPLIT = ["--tenant-column", "tenant"];

/** Starts a node with the per-tenant sequence INV. No tenant has drawn from it yet. */
async function office(t: Test) {
  const node = await person(t);
  node.world.configured("INV", { perTenant: true });
  const path = join(t.testdir(), "list.csv");
  const list = (...lines: readonly string[]) => {
    writeFileSync(path, lines.join("\n"));
    return path;
  };
  const read = async (url: string) => (await node.callRest("GET", url)).body;
  /** Each tenant's next number. */
  const nextNumbers = async () => {
    const { sequences } = await read("/sequences?prefix=*:*&with_status=true");
    const all = sequences as { prefix: string; status: { next_full_number: string } }[];
    return all.map(({ prefix, status }) => `${prefix} ${status.next_full_number}`);
  };
  return { ...node, list, read, nextNumbers };
}

function outcomes({ stdout }: { readonly stdout: string }): readonly string[] {
  return JSON.parse(stdout).sequences.map(({ prefix, outcome }: Record<string, string>) => `${prefix} ${outcome}`);
}

t.test("one list is split by its tenant column, previewed without creating anything, and safe to rerun", async (t) => {
  const { script, list, world, nextNumbers, callRest } = await office(t);
  world.configured("own:INV", { template: "R-{YYYY}/{SEQ:2}", timeZone: "Asia/Tokyo" });
  await callRest("POST", "/config/own:INV", { time_zone: "Asia/Tokyo" });
  const file = list(
    "tenant,Invoice no.,Date,Order",
    "acme,INV2026-0001,2026-01-05T20:00:00Z,order-1",
    "globex,INV2026-0001,2026-01-06T20:00:00Z,order-2",
    "acme,INV2026-0002,2026-01-07T20:00:00Z,order-2",
    "own,R-2026/01,2026-01-07T20:00:00Z,order-1",
    "Total,,,",
  );
  const words = ["import", "*:INV", file, ...SPLIT];
  t.match(JSON.parse((await script(words)).stdout), { written: false, new_tenants: ["acme", "globex"] });
  t.match(await script([...words, "-o", "table"]), {
    code: 0,
    stdout: /new tenants \(2\): acme, globex.*acme:INV.*new tenant; 2 numbers of 2026.*Nothing was written/s,
  });
  t.same(await nextNumbers(), ["own:INV R-2026/01"]);

  t.same(outcomes(await script([...words, ...WRITE])), ["acme:INV done", "globex:INV done", "own:INV done"]);
  t.same(outcomes(await script([...words, ...WRITE])), ["acme:INV skipped", "globex:INV skipped", "own:INV skipped"]);
  t.same(await nextNumbers(), ["acme:INV INV2026-0003", "globex:INV INV2026-0002", "own:INV R-2026/02"]);
  t.match((await callRest("POST", "/next", { prefix: "globex:INV", document_ref: "order-2" })).body, { counter: 1 });
  t.match((await callRest("GET", "/audit/own:INV?kind=takenOver")).body, {
    records: [{ document_date: "2026-01-08" }],
  });
  t.match(await script(["reconcile", "*:INV", file, ...SPLIT]), { code: 0 });
});

t.test("a list with only each tenant's last number continues after it", async (t) => {
  const { script, list, world, nextNumbers } = await office(t);
  const file = list("tenant;last", "acme;INV2026-0347", "42;INV2026-0001", "idle;");
  t.match(await script(["import", "*:INV", file, ...SPLIT]), { stdout: /1 to 346 would be marked as skipped/ });
  t.match(await script(["import", "*:INV", file, ...SPLIT, ...WRITE]), {
    code: 0,
    stdout: /without a number: lines 4/,
  });
  world.configured("N", { template: "{SEQ}", perTenant: true });
  t.match(await script(["import", "*:N", list("tenant,last", "7,120", "8,7"), ...SPLIT, ...WRITE]), { code: 0 });
  t.same(await nextNumbers(), ["42:INV INV2026-0002", "7:N 121", "8:N 8", "acme:INV INV2026-0348"]);
});

t.test("a tenant's failure names its line, and doesn't stop the others", async (t) => {
  const { script, list, world, nextNumbers } = await office(t);
  for (const prefix of ["drew:INV", "known:INV"]) world.number(prefix);
  const ids = ["drew", "Acme Inc", "k1", "K1", "KNOWN", "NULL", "good"];
  const file = list("tenant,number", ...ids.map((id) => `${id},INV2026-0001`), "odd,INV2026-0001", "odd,CN-7");
  const result = await script(["import", "*:INV", file, ...SPLIT, ...WRITE]);
  t.equal(result.code, 2);
  t.match(JSON.parse(result.stdout).sequences, [
    { outcome: "failed", detail: /drawn/ },
    { outcome: "failed", detail: /^"Acme Inc" \(line 3\) is not a tenant id/ },
    { outcome: "failed", detail: /(?=.*"k1" \(line 4\))(?=.*"K1" \(line 5\)).*differ only in letter case/ },
    { outcome: "failed", detail: /differ only in letter case/ },
    { outcome: "failed", detail: /"KNOWN" \(line 6\) and "known" \(in Folio\)/ },
    { outcome: "failed", detail: /"NULL" \(line 7\) looks like a missing value/ },
    { outcome: "done" },
    { outcome: "failed", detail: /line 10: CN-7/ },
  ]);
  t.same(await nextNumbers(), ["drew:INV INV2026-0002", "good:INV INV2026-0002", "known:INV INV2026-0002"]);

  for (const id of ["k1", "K1"]) await script(["tenants", "add", id]);
  const both = list("tenant,number", "k1,INV2026-0001", "K1,INV2026-0005");
  t.same(outcomes(await script(["import", "*:INV", both, ...SPLIT, ...WRITE])), ["k1:INV done", "K1:INV done"]);
});

t.test("no command creates a sequence for a misspelt tenant", async (t) => {
  const { script, list, world, nextNumbers } = await office(t);
  world.number("acme:CN");
  const before = await nextNumbers();
  t.match(await script(["import", "*:INV", list("tenant,number", "Acme,INV2026-0001"), ...SPLIT, ...WRITE]), {
    code: 2,
    stderr: /"Acme" \(line 2\) and "acme" \(in Folio\)/,
  });
  const file = list("number", "INV2026-0001");
  const misspelt = { code: 3, stderr: /existing tenant acme: .*folio tenants add Acme/ };
  t.match(await script(["import", "Acme:INV", file, ...WRITE]), misspelt);
  t.match(await script("reset Acme:INV 500 --reason old"), misspelt);
  t.match(await script("config set Acme:INV --description typo"), misspelt);
  t.match(await script("periods close Acme:INV 2025 --reason done"), misspelt);
  t.match(await script(["close", "Acme:INV", "2025", "--yes", "--folder", dirname(file)]), misspelt);
  t.match(await script("reset null:INV 500 --reason old"), { code: 3, stderr: /looks like a missing value/ });
  t.same(await nextNumbers(), before);

  const preview = async (...more: string[]) => (await script(["import", "acme:INV", file, ...more])).stdout;
  for (const output of ["table", "json"]) t.match(await preview("-o", output), /creates acme:INV/, output);
  t.match(await script(["import", "acme:INV", file, ...WRITE]), { code: 0 });
  t.notMatch(await preview(), /creates acme:INV/);
  await script(["tenants", "add", "Acme"]);
  t.match(await script("reset Acme:INV 500 --reason old"), { code: 0 });
});

t.test("a rerun corrects a date, whether a tenant's audit trail has one page or several", async (t) => {
  const { script, list, read } = await office(t);
  const sizes = { small: 3, large: 1100 };
  const importWith = (lastDate: string) => {
    const rows = Object.entries(sizes).flatMap(([tenant, length]) =>
      Array.from({ length }, (_, index) => {
        const date = index === length - 1 ? lastDate : "2026-01-05";
        return `${tenant},INV2026-${String(index + 1).padStart(4, "0")},${date},order-${index}`;
      }),
    );
    return script(["import", "*:INV", list("tenant,Invoice no.,Date,Order", ...rows), ...SPLIT, ...WRITE]);
  };
  await importWith("2026-01-06");
  t.same(outcomes(await importWith("2026-01-07")), ["small:INV done", "large:INV done"]);
  t.same(outcomes(await importWith("2026-01-07")), ["small:INV skipped", "large:INV skipped"]);
  for (const tenant of Object.keys(sizes)) {
    const { records } = await read(`/audit/${tenant}:INV?kind=dateCorrected&order=desc`);
    t.match(records, [{ document_date: "2026-01-07" }], tenant);
  }
});

t.test("a rerun doesn't bring back a deleted sequence, but an import by name does", async (t) => {
  const { script, list, callRest, nextNumbers } = await office(t);
  const file = list("tenant,number", "gone,INV2026-0001", "stays,INV2026-0001");
  const words = ["import", "*:INV", file, ...SPLIT, ...WRITE];
  await script(words);
  await callRest("POST", "/next", { prefix: "gone:INV" });
  await callRest("DELETE", "/sequences/gone:INV?force=true&reason=left");
  const rerun = await script(words);
  t.match(rerun, { code: 2, stderr: /gone:INV was deleted.*by name with folio import gone:INV/ });
  t.same(outcomes(rerun), ["gone:INV failed", "stays:INV skipped"]);
  t.same(JSON.parse(rerun.stdout).new_tenants, []);
  t.same(await nextNumbers(), ["stays:INV INV2026-0002"]);
  t.match(await script(["import", "gone:INV", list("number", "INV2026-0001", "INV2026-0002"), ...WRITE]), {
    code: 0,
    stdout: /gone:INV was deleted/,
  });
  t.same(await nextNumbers(), ["gone:INV INV2026-0003", "stays:INV INV2026-0002"]);
});

t.test("nothing is imported if a number has no tenant, or the pattern and the column don't go together", async (t) => {
  const { script, list, nextNumbers, world } = await office(t);
  world.configured("PLAIN", {});
  const file = list("tenant,number", "acme,INV2026-0001", ",INV2026-0002");
  for (const [words, code, stderr] of [
    [["*:INV", ...SPLIT], 2, /column tenant is empty on lines 3: .* --skip tenant=/],
    [["*:INV"], 2, /pass both a pattern/],
    [["INV", ...SPLIT], 2, /pass both a pattern/],
    [["acme:*", ...SPLIT], 2, /pass both a pattern/],
    [["*:INV", "--tenant-column", "company"], 2, /column company not found/],
    [["*:PLAIN", ...SPLIT], 3, /PLAIN isn't shared/],
  ] as const) {
    t.match(await script(["import", words[0], file, ...words.slice(1), ...WRITE]), { code, stderr }, words.join(" "));
  }
  t.same(await nextNumbers(), []);
  t.match(await script(["import", "*:INV", file, ...SPLIT, "--skip", "tenant=", ...WRITE]), { code: 0 });
});

t.test("an import that is cut off within a tenant is completed by running it again", async (t) => {
  const { script, list, backend, world, nextNumbers, read } = await office(t);
  // --close picks the past years by the command's clock, which must agree with the node's.
  t.capture(Date, "now", () => world.time);
  const ids = Array.from({ length: 12 }, (_, index) => `t${index + 10}`);
  const rows = ids.flatMap((id) =>
    [1, 2, 3].map((n) => `${id},INV2025-000${n},2025-03-0${n},${n === 3 ? "void" : "paid"}`),
  );
  const file = list("tenant,number,date,Status", ...rows, ...ids.map((id) => `${id},INV2026-0001,2026-01-02,paid`));
  const words = ["import", "*:INV", file, ...SPLIT, "--void", "Status=void", "--close", "hard", ...WRITE];
  const propose = backend.propose.bind(backend);
  // Let 42 commands through, which ends partway through the tenants, and fail all later ones.
  let left = 42;
  backend.propose = (command, options) =>
    left-- > 0 ? propose(command, options) : Promise.reject(new OperatingFailure("NOT_EXECUTED", "No leader."));
  t.match(await script([...words, "--deadline", "500"]), { stderr: /safe to run this again/ });
  t.not((await nextNumbers()).length, ids.length);
  backend.propose = propose;
  for (const run of ["the rest", "nothing is left"]) t.match(await script(words), { code: 0 }, run);
  t.same(
    await nextNumbers(),
    ids.map((id) => `${id}:INV INV2026-0002`),
  );
  const { series } = await read("/validate?prefix=*:INV");
  t.match(
    series,
    ids.flatMap(() => [
      { period: "2025", issued: 2, void: 1 },
      { period: "2026", issued: 1 },
    ]),
  );
});

t.test("reconcile names the sequence of each difference, and the tenants that the list lacks", async (t) => {
  const { script, list, world } = await office(t);
  for (const id of ["acme", "acme", "globex", "quiet"]) world.number(`${id}:INV`);
  const words = ["reconcile", "*:INV", list("tenant,number", "acme,INV2026-0001", "globex,INV2026-0001"), ...SPLIT];
  const result = await script(words);
  t.equal(result.code, 4);
  t.same(outcomes(result), ["acme:INV differs", "globex:INV agrees"]);
  t.match(JSON.parse(result.stdout), {
    findings: [{ prefix: "acme:INV", kind: "absent", first_full_number: "INV2026-0002" }],
    notes: [/aren't in the list \(1\): quiet/],
  });
  t.match(await script([...words, "-o", "csv"]), { stdout: /document_date,prefix\r\nabsent,.*,acme:INV\r\n$/ });
  t.match(await script([...words, "-o", "table"]), { stdout: /acme:INV.*missing from the list.*1 of 2 tenants/s });
  list("tenant,number", "new,INV2026-0001", "globex,INV2026-0001");
  const partly = await script(words);
  t.same([partly.code, ...outcomes(partly)], [3, "new:INV failed", "globex:INV agrees"]);
});

t.test(
  "an import for one tenant prompts if a column mixes its id with others, matching case-sensitively",
  async (t) => {
    const { script, atTerminal, list, nextNumbers } = await office(t);
    const mixed = () =>
      list("org,number,Status", "k1,INV2026-0001,Paid", "K1,INV2026-0002,paid", "b,INV2026-0003,PAID");
    t.match(await script(["import", "k1:INV", mixed(), ...WRITE]), {
      code: 2,
      stderr: /column org has k1, and also K1, b: .*--only org=k1, or pass --no-tenant-column/,
    });
    t.match(await script(["import", "k1:INV", mixed(), "--skip", "org=b"]), { code: 2, stderr: /and also K1:/ });
    t.match(await script(["import", "k1:INV", mixed(), "--only", "org=k1", "--only", "Status=paid", ...WRITE]), {
      code: 0,
    });
    await script(["tenants", "add", "K1"]);
    t.match(await script(["import", "K1:INV", mixed(), "--tenant-column", "org", ...WRITE]), { code: 0 });
    t.match(await atTerminal(["import", "b:INV", mixed(), "--no-documents", ...WRITE], "2\n"), {
      code: 0,
      stdout: /3 numbers were imported/,
    });
    t.match(
      await script(["import", "renamed:INV", mixed(), "--no-documents", ...WRITE]),
      { code: 0 },
      "the import doesn't ask if no column contains the tenant's id",
    );
    t.match(await script(["reconcile", "b:INV", mixed()]), { code: 0, stdout: /column org has b, and also/ });
    t.match(await script(["import", "solo:INV", list("org,number", "solo,INV2026-0001"), ...WRITE]), { code: 0 });
    const other = list("tenant,number", "X,INV2026-0001");
    t.match(await script(["import", "x:INV", other, "--only", "tenant=x"]), { code: 2, stderr: /no rows match/ });
    t.same(await nextNumbers(), [
      "K1:INV INV2026-0003",
      "b:INV INV2026-0004",
      "k1:INV INV2026-0002",
      "renamed:INV INV2026-0004",
      "solo:INV INV2026-0002",
    ]);
  },
);

t.test("importing an export keeps its voids, and refuses states that it would lose", async (t) => {
  const { script, list, callRest, read } = await office(t);
  const post = (path: string, body: object) => callRest("POST", path, { prefix: "old:INV", ...body });
  const exported = async (format: string) => list((await script(["export", "old:INV", "--format", format])).stdout);
  const states = async (prefix: string) => (await read(`/validate?prefix=${prefix}`))["series"];
  await post("/batch", { count: 3 });
  await post("/next", { document_ref: "a" });
  for (const text of ["INV2026-0002", "INV2026-0004"]) await post("/void", { full_number: text, reason: "spoilt" });
  const { reservation_id: id } = (await post("/reservations", { ttl_seconds: 60 })).body;
  t.match(await script(["import", "new:INV", await exported("csv"), ...WRITE]), {
    code: 2,
    stderr: /reserved but unconfirmed numbers.*: INV2026-0005\. /,
  });
  await callRest("POST", `/reservations/${id}/confirm`, {});
  for (const format of ["csv", "ndjson"]) {
    t.match(await script(["import", `${format}:INV`, await exported(format), ...WRITE]), { code: 0 }, format);
    t.match(await states(`${format}:INV`), [{ issued: 3, void: 2, last_counter: 5 }], format);
  }
  await post("/release", { full_number: "INV2026-0001", reason: "abandoned" });
  const words = ["import", "new:INV", await exported("csv"), ...WRITE];
  t.match(await script(words), { code: 2, stderr: /released numbers.*: INV2026-0001\. .*--void kind=released/ });
  t.match(await script([...words, "--void", "kind=released"]), { code: 0 });
  t.match(await states("new:INV"), [{ issued: 2, void: 3 }]);
});

t.test("an import asks about a column that splits plain numbers into distant blocks", async (t) => {
  const { script, list, world } = await office(t);
  world.configured("F", { template: "{SEQ}" });
  // The lists imitate Chilean exports: "Folio" is the number, and "Tipo" or "DTE" the document type, which has its own
  // series.
  const run = (command: string, ...lines: string[]) =>
    script([command, "F", list(...lines), "--number-column", "Folio"]);
  for (const name of ["Tipo", "DTE"]) {
    const lines = [`${name};Folio`, "33;101", "33;102", "61;900"];
    t.match(await run("import", ...lines), { code: 2, stderr: new RegExp(`has 33, 61: .*--only ${name}=33`) }, name);
    t.match(await run("reconcile", ...lines), { code: 4, stdout: /may distinguish several series/ }, name);
  }
  for (const lines of [
    ["Tipo;Folio", "33;101", "61;102", "33;103"],
    ["Lote;Folio", "7;101", "7;102", "8;105"],
    ["Fecha;Folio", "2026-01-05;101", "2026-01-05;102", "2026-10-05;900"],
  ]) {
    t.match(await run("import", ...lines), { code: 0 }, lines.join());
  }
});
