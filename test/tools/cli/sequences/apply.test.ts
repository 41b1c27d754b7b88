import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../../../server/api/harness/rest.js";
import { folio } from "../harness/command-line.js";

/** Starts the real API over the real domain, and returns a way to apply a file. */
async function cluster(t: Test) {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const url = await app.listen({ host: "127.0.0.1", port: 0 });
  const file = join(t.testdir(), "sequences.yaml");
  const apply = async (content: string, options = "", key: string = ADMIN["x-api-key"]) => {
    await writeFile(file, content);
    return folio(["apply", file, ...options.split(" ").filter(Boolean)], { FOLIO_SERVER: url, FOLIO_API_KEY: key });
  };
  const definition = async (prefix: string) => (await call(app, { url: `/api/v1/config/${prefix}` })).body;
  return { app, file, apply, definition };
}

const FILE = `sequences:
  INV:
    format_template: "{PREFIX}{YYYY}-{SEQ:4}"
    reset_rule: yearly
    time_zone: UTC
  SG:
    description: 2026
`;

t.test("apply previews its changes, updates the cluster, and does nothing the second time", async (t) => {
  const { app, apply, definition } = await cluster(t);
  t.equal((await call(app, { url: "/api/v1/next/SG" })).body["full_number"], "SG000001");
  const preview = await apply(FILE, "--dry-run -o json");
  t.equal(preview.code, 0, preview.stderr);
  const sequences = [
    {
      prefix: "INV",
      outcome: "created",
      version: 0,
      changes: [
        { setting: "format_template", from: "", to: "{PREFIX}{YYYY}-{SEQ:4}" },
        { setting: "padding_length", from: 6, to: 4 },
        { setting: "reset_rule", from: "never", to: "yearly" },
      ],
      next_full_numbers: ["INV2026-0001", "INV2026-0002", "INV2026-0003"],
      code: null,
      detail: null,
      removed_protections: [],
    },
    {
      prefix: "SG",
      outcome: "changed",
      version: 1,
      changes: [{ setting: "description", from: "", to: "2026" }],
      next_full_numbers: ["SG000002", "SG000003", "SG000004"],
      code: null,
      detail: null,
      removed_protections: [],
    },
  ];
  t.same(JSON.parse(preview.stdout), { applied: false, sequences });
  t.match(await definition("INV"), { code: "NOT_FOUND" });
  t.match(await definition("SG"), { version: 1 });

  const table = await apply(FILE, "--dry-run -o table");
  t.match(table.stdout, /INV +│ created +│ reset_rule +│ never +│ yearly/);
  t.match(table.stdout, /Nothing was changed\.\n$/);

  t.same(JSON.parse((await apply(FILE, "--client-id erp")).stdout), { applied: true, sequences });
  t.match(await definition("INV"), { version: 1, reset_rule: "yearly", format_template: "{PREFIX}{YYYY}-{SEQ:4}" });
  t.match(await definition("SG"), { version: 2, description: "2026" });
  t.equal((await call(app, { url: "/api/v1/next/SG" })).body["full_number"], "SG000002");
  t.match((await call(app, { url: "/api/v1/audit/INV" })).body, {
    records: [{ kind: "configured", client_id: "erp" }],
  });

  const again = await apply(FILE, "-o table");
  t.equal(again.stdout, "2 of 2 sequences already match the file.\n");
  t.match(await definition("SG"), { version: 2 });
});

t.test("if the cluster rejects one definition, nothing changes and the error names its line", async (t) => {
  const { app, file, apply, definition } = await cluster(t);
  for (let number = 1; number <= 5; number++) await call(app, { url: "/api/v1/next/SG" });
  const text = "sequences:\n  NEW: {}\n  SG:\n    maximum: 4\n";
  for (const options of ["", "--dry-run"]) {
    const { code, stdout, stderr } = await apply(text, options);
    t.equal(code, 4);
    t.equal(
      stderr,
      `folio: nothing was changed: ${file}, line 3: SG: the maximum 4 is below 5, which was already issued\n`,
    );
    t.match(JSON.parse(stdout), { applied: false, sequences: [{ outcome: "created" }, { outcome: "refused" }] });
  }
  t.match(await definition("NEW"), { code: "NOT_FOUND" });
});

t.test("the error for a combined emoji names its invisible joiner", async (t) => {
  const { apply } = await cluster(t);
  t.match(await apply("sequences:\n  INV:\n    description: Sales 👩\u200d💼\n"), {
    code: 2,
    stderr: /INV: description must be .*joiner \(U\+200D\) in a combined emoji/,
  });
});

t.test("apply rejects an unknown API key, and an invalid file is rejected before any request is sent", async (t) => {
  const { apply, file } = await cluster(t);
  t.match(await apply(FILE, "--dry-run", "other"), { code: 5 });
  t.match(await apply("sequences:\n  INV:\n    colour: red\n"), {
    code: 2,
    stderr: `folio: ${file}: line 3: INV: "colour" is not a valid setting; expected one of format_template, `,
  });
  t.match(await folio("apply /nowhere.yaml"), { code: 2, stderr: "folio: /nowhere.yaml: there is no such file\n" });
});
