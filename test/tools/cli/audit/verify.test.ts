import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { startTestServer } from "../../../server/api/harness/rest.js";
import { folio } from "../harness/command-line.js";

t.test("an export is verified offline, and every kind of tampering is detected", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const env = { FOLIO_SERVER: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
  const folder = t.testdir();
  const [file, checkpointFile, changed] = ["INV.ndjson", "kept.json", "changed.ndjson"].map((name) =>
    join(folder, name),
  ) as [string, string, string];
  for (const line of [
    "next INV",
    "next PO",
    "batch INV 5",
    "next INV --document-ref order-1",
    "void INV --counter 2 --reason spoilt",
    "next INV",
  ]) {
    const { code, stderr } = await folio(line, env);
    t.equal(code, 0, stderr);
  }
  const checkpoints = await folio("checkpoints INV -o json", env);
  await writeFile(checkpointFile, checkpoints.stdout);
  const exported = await folio(["export", "INV", file], env);
  t.same([exported.code, exported.stderr], [0, ""]);
  for (const table of ["x.csv", "x.xlsx"].map((name) => join(folder, name))) {
    t.match(await folio(["export", "INV", table], env), { code: 0, stderr: /export again with --format ndjson/ });
    t.match(await folio(["verify", table]), { code: 2, stderr: /Only NDJSON exports can be verified/ });
  }

  const verify = async (path: string) => {
    const { code, stdout, stderr } = await folio(["verify", path, "--checkpoint", checkpointFile, "-o", "json"]);
    return { code, stderr, ...(stdout === "" ? {} : JSON.parse(stdout)) };
  };
  t.match(await verify(file), {
    code: 0,
    valid: true,
    prefix: "INV",
    records: 5,
    proven_to_record: 5,
    faults: [],
    series: [{ first_counter: 1, last_counter: 8, missing: [] }],
  });
  const table = await folio(["verify", file, "--checkpoint", checkpointFile, "-o", "table"]);
  t.match(
    table.stdout,
    /INV: records 1 to 5, complete up to record 5; only a newer checkpoint can show .*\nThe checkpoint covers all of them\.\nSigned with/,
  );

  const lines = (await readFile(file, "utf8")).trimEnd().split("\n");
  const tampered = async (...next: (string | undefined)[]) => {
    await writeFile(changed, next.map((line) => `${line}\n`).join(""));
    return verify(changed);
  };
  const [one, two, three, four, five] = lines;
  const found = (kind: string, line: number | null) => ({ code: 4, valid: false, faults: [{ kind, line }] });
  t.match(await tampered(one, two, three?.replace("order-1", "order-2"), four, five), found("altered", 3));
  t.match(await tampered(one, two, four, five), found("missing", 3));
  t.match(await tampered(two, three, four, five), found("missing", 1));
  const part = await folio(["verify", changed, "--part", "--checkpoint", checkpointFile, "-o", "json"]);
  t.match(JSON.parse(part.stdout), { valid: true, first_record: 2, proven_to_record: 5 });
  t.match(await tampered(one, two, three, three, four, five), found("inserted", 4));
  t.match(await tampered(one, three, two, four, five), found("moved", 3));
  t.match(await tampered(one, two, three, four), found("checkpoint", null), "removing the last line is detected");

  // Forge a record from before records were numbered and chained. Such records have the number 0 and no hashes.
  const unchained = one?.replace(/,"previous":.*/, "}").replace('"record":1', '"record":0');
  const faults = [
    { kind: "inserted", line: 1 },
    { kind: "inserted", line: null, detail: /covers 0 records that predate/ },
  ];
  t.match(
    await tampered(unchained, one, two, three, four, five),
    { code: 4, valid: false, faults },
    "an inserted record without a record number is detected",
  );
  // `earlier` is the checkpoint's proof of those unchained records. Without it, they are only counted as unproven.
  await writeFile(checkpointFile, JSON.stringify({ ...JSON.parse(checkpoints.stdout), earlier: undefined }));
  const earliestUnchained = unchained?.replace(/"message_id":"[^"]*"/, '"message_id":"0-1"');
  t.match(await tampered(earliestUnchained, one, two, three, four, five), { valid: true, records_without_proof: 1 });

  await writeFile(checkpointFile, checkpoints.stdout.replace('"record": 5', '"record": 4'));
  t.match(await verify(file), { code: 2, stderr: /has an invalid signature/ });
});
