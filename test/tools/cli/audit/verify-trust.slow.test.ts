import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import fc from "fast-check";
import { zipSync } from "fflate";
import t, { type Test } from "tap";
import { asUtf8 } from "../../../../src/tools/cli/audit/verify-sources.js";
import { ownSigner } from "../../../server/api/harness/signer.js";
import { folio } from "../harness/command-line.js";
import { person } from "../harness/terminal-user.js";

/** A closed month's files, an export and a checkpoint of INV, and a checkpoint of another sequence. */
async function auditFiles(t: Test) {
  const { world, script } = await person(t);
  world.number("INV", { documentRef: "Müller €1 😀" });
  world.number("INV");
  world.number("CN");
  const folder = t.testdir();
  const save = (name: string, content: string | Uint8Array) => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  await script(["close", "INV", "2026-11", "--yes", "--folder", folder]);
  const { stdout: signed } = await script("checkpoints INV");
  return {
    save,
    key: String(JSON.parse(signed).checkpoints[0].public_key),
    report: join(folder, "INV-2026-11.json"),
    page: readFileSync(join(folder, "INV-2026-11.txt"), "utf8"),
    exported: save("INV.ndjson", (await script("export INV")).stdout),
    otherExport: save("CN.ndjson", (await script("export CN")).stdout),
    checkpoint: save("checkpoint.json", signed),
  };
}

async function verify(...words: string[]) {
  const { code, stdout } = await folio(["verify", ...words, "-o", "json"]);
  return { code, ...JSON.parse(stdout) };
}

const table = async (...words: string[]) => (await folio(["verify", ...words, "-o", "table"])).stdout;
const unrelatedKey = async () => (await ownSigner().sign("")).publicKey;

t.test("verify names the signing key, and says whether --key vouched for it", async (t) => {
  const { key, report, exported, checkpoint } = await auditFiles(t);
  for (const words of [[report], [exported, "--checkpoint", checkpoint], [exported, "--checkpoint", report]]) {
    t.has(await verify(...words), { code: 0, signing_keys: [key], key_given: false, key_vouched: false });
    t.match(await table(...words), `Signed with the key ${key}\nNo --key was given, so anyone could have signed`);
    const vouched = [...words, "--key", `${await unrelatedKey()},${key}`];
    t.has(await verify(...vouched), { code: 0, signing_keys: [key], key_given: true, key_vouched: true });
    t.match(await table(...vouched), `Signed with the key ${key}\n--key vouched for this key.\n`);
  }
  const rejected = [report, "--key", await unrelatedKey()];
  t.has(await verify(...rejected), { code: 4, signing_keys: [], key_given: true, key_vouched: false });
  t.match(await table(...rejected), "--key vouched for nothing");
});

t.test("verify doesn't call an altered file signed", async (t) => {
  const { key, save, exported, checkpoint } = await auditFiles(t);
  const altered = save("altered.ndjson", readFileSync(exported, "utf8").replace("Müller", "Miller"));
  const output = await table(altered, "--checkpoint", checkpoint, "--key", key);
  t.match(output, `Compared with a checkpoint signed with the key ${key}\n`);
  t.notMatch(output, "Signed with");
});

t.test("an unsigned file fails with --key, also among signed ones", async (t) => {
  const { key, report, otherExport } = await auditFiles(t);
  const unsigned = { valid: false, signing_keys: [], key_given: true, key_vouched: false };
  t.has(await verify(otherExport, "--key", key), { code: 4, ...unsigned });
  t.has(await verify(otherExport), { code: 0, valid: true });
  t.match(await table(otherExport, "--key", key), "--key vouched for nothing");
  t.notMatch(await table(otherExport), "--key");

  const both = [report, otherExport, "--key", key];
  const files = [{ key_vouched: true }, unsigned];
  t.has(await verify(...both), { code: 4, signing_keys: [key], key_given: true, key_vouched: false, files });
  t.match(await table(...both), /1 of 2 files failed: .*CN\.ndjson\n$/);
  t.match(await table(report, otherExport), /All 2 files are valid\.\nNo --key was given/);
  t.has(await verify(report, report, "--key", key), { key_vouched: true });
  const unreadable = { code: 2, key_vouched: false, files: [{ key_vouched: true }, { key_vouched: false }] };
  t.has(await verify(report, "missing.json", "--key", key), unreadable);
});

t.test("verify rejects --key unless one of its values is a public key", async (t) => {
  const { key, report, exported } = await auditFiles(t);
  for (const value of ["nonsense", "", ",", key.slice(0, -1), "keys.txt,unknown"]) {
    for (const file of [exported, report]) {
      t.match(await folio(["verify", file, "--key", value]), { code: 2, stdout: /^$/, stderr: /--key: expected a/ });
    }
  }
  // PowerShell can pass KEY1,KEY2 on as "KEY1 KEY2".
  for (const value of [`unknown,${key}`, `${await unrelatedKey()}, ${key}`, `${await unrelatedKey()} ${key}\r`]) {
    t.has(await verify(report, "--key", value), { code: 0, key_vouched: true }, value);
  }
});

t.test("the printed page asks for the operator's key, and shows none itself", async (t) => {
  const { key, page } = await auditFiles(t);
  t.match(page, /folio verify INV-2026-11\.json --key KEY\n.*from Folio's operator.*never from this page or the file/s);
  t.notMatch(page, key);
});

const utf16 = (text: string) => Buffer.from(text, "utf16le");
/** How Windows programs save a text. */
const ENCODINGS: Readonly<Record<string, (text: string) => Buffer>> = {
  "UTF-8 with a byte order mark": (text) => Buffer.from(`\ufeff${text}`),
  "UTF-16": (text) => utf16(`\ufeff${text}`),
  "big-endian UTF-16": (text) => utf16(`\ufeff${text}`).swap16(),
};

t.test("verify reads files that were saved on Windows like the originals", async (t) => {
  const { save, report, exported, checkpoint } = await auditFiles(t);
  const ofExport = await verify(exported, "--checkpoint", checkpoint);
  const ofReport = await verify(report);
  t.has([ofExport, ofReport], [{ code: 0 }, { code: 0 }]);
  for (const [name, encode] of Object.entries(ENCODINGS)) {
    const resaved = (path: string, edit = (text: string) => text) =>
      encode(`${edit(readFileSync(path, "utf8")).replaceAll("\n", "\r\n")}\r\n`);
    const withCheckpoint = ["--checkpoint", save("saved-checkpoint", resaved(checkpoint))];
    t.same(await verify(save("saved", resaved(exported)), ...withCheckpoint), ofExport, name);
    t.same(await verify(save("saved", resaved(report))), ofReport, name);
    const zip = save("saved", zipSync({ "a.json": resaved(report), "b.ndjson": resaved(exported) }));
    t.has(await verify(zip), { code: 0, files: [{ checked_reports: 1 }, { records: ofExport.records }] }, name);

    const altered = resaved(exported, (text) => text.replace("Müller", "Möller"));
    t.has(await verify(save("saved", altered)), { code: 4, faults: [{ kind: "altered" }] }, name);
    const truncated = save("saved", resaved(report).subarray(0, -101));
    t.match(await folio(["verify", truncated]), { code: 4, stderr: /edited or truncated/ }, name);
  }
});

t.test("verify names the cause if a file is UTF-16 without a byte order mark", async (t) => {
  const { save, report, exported, checkpoint } = await auditFiles(t);
  const unmarked = (path: string) => save("unmarked", utf16(readFileSync(path, "utf8")));
  const failure = { code: 2, stderr: /UTF-16 with a byte order mark/ };
  t.match(await folio(["verify", unmarked(exported)]), failure);
  t.match(await folio(["verify", unmarked(report)]), failure);
  t.match(await folio(["verify", exported, "--checkpoint", unmarked(checkpoint)]), failure);
});

t.test("a text is decoded the same way wherever its chunks end", async (t) => {
  const encodings = fc.constantFrom(...Object.values(ENCODINGS), (text: string) => Buffer.from(text));
  const sizes = fc.integer({ min: 1, max: 9 });
  const references = fc.string({ unit: "grapheme" });
  const property = fc.asyncProperty(encodings, sizes, references, async (encode, size, reference) => {
    const text = `{"document_ref":"${reference}"}`;
    const bytes = encode(text);
    const length = Math.ceil(bytes.length / size);
    const chunks = Array.from({ length }, (_, index) => bytes.subarray(index * size, (index + 1) * size));
    return (await buffer(asUtf8(Readable.from(chunks)))).toString() === text;
  });
  await t.resolves(fc.assert(property, { seed: 20_270_102 }));
});
