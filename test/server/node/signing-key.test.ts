import { createPrivateKey, createPublicKey, generateKeyPairSync } from "node:crypto";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import type { AccessProblem } from "../../../src/lib/access-problem.js";
import { CheckpointKey } from "../../../src/server/node/signing-key.js";
import { fetch, until } from "../../cluster/harness/wait.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { draw, soloNode } from "../../tools/cli/harness/single-node.js";
import { newSigningKey } from "../api/harness/signer.js";

const { pem, publicKey } = newSigningKey();

function signerOf(dataDir: string, signingKeyFile = "") {
  const reported: { problems: readonly AccessProblem[] } = { problems: [] };
  const signer = new CheckpointKey({ dataDir, signingKeyFile }, (_source, problems) => {
    reported.problems = problems;
  });
  return { signer, reported };
}

t.test("nodes sign with the key in SIGNING_KEY_FILE, however it was saved, and create no other", async (t) => {
  const windows = `\ufeff${pem.replaceAll("\n", "\r\n")}`;
  const files = { plain: pem, windows, utf16: Buffer.from(windows, "utf16le"), unterminated: pem.trimEnd() };
  const folder = t.testdir({ ...files, data: {} });
  for (const name of Object.keys(files)) {
    const { signer } = signerOf(join(folder, "data"), join(folder, name));
    t.has(await signer.sign("text"), { publicKey }, name);
  }
  t.same(readdirSync(join(folder, "data")), []);
});

t.test("a bad SIGNING_KEY_FILE makes signing fail with the cause, although the node has its own key", async (t) => {
  const locked = { type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase: "secret" } as const;
  const otherKind = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
  const folder = t.testdir({
    data: { "checkpoint-key.pem": newSigningKey().pem },
    empty: "",
    truncated: pem.slice(0, 60),
    public: createPublicKey(pem).export({ type: "spki", format: "pem" }),
    otherKind: otherKind.export({ type: "pkcs8", format: "pem" }),
    locked: createPrivateKey(pem).export(locked),
    huge: pem.padEnd(2 ** 21),
  });
  const noKey = "does not contain a PEM-encoded Ed25519 private key";
  for (const [name, cause] of Object.entries({
    missing: "does not exist",
    data: "is a folder",
    empty: noKey,
    truncated: noKey,
    public: noKey,
    otherKind: noKey,
    locked: "is protected by a passphrase",
    huge: "is unusable (it must not be larger than",
  })) {
    const { signer, reported } = signerOf(join(folder, "data"), join(folder, name));
    await t.rejects(signer.sign("text"), { code: "NOT_EXECUTED", message: `SIGNING_KEY_FILE ${cause}` }, name);
    t.match(reported.problems, [{ cause: "signing_key", problem: `(${join(folder, name)}) ${cause}` }], name);
  }
});

t.test("a node's own key is only created to sign, and a damaged one is reported before that", async (t) => {
  const folder = t.testdir({ fresh: {}, damaged: { "checkpoint-key.pem": "?" } });
  const [fresh, damaged] = [signerOf(join(folder, "fresh")), signerOf(join(folder, "damaged"))];
  for (const { signer } of [fresh, damaged]) signer.check();
  await until(() => damaged.reported.problems.length > 0);
  t.match(damaged.reported.problems, [{ problem: /checkpoint-key\.pem .* does not contain/ }]);
  t.same([fresh.reported.problems, readdirSync(join(folder, "fresh"))], [[], []]);
});

t.test("a node with a bad key file issues numbers, tells doctor, and signs once the file is repaired", async (t) => {
  const folder = temporaryFolder(t);
  const keyFile = join(folder, "keys", "signing-key.pem");
  const { node, restPort } = await soloNode(join(folder, "data"), 1, "operators-own", { SIGNING_KEY_FILE: keyFile });
  t.teardown(() => node.stop(0));
  const env = { FOLIO_SERVER: `http://127.0.0.1:${restPort}`, FOLIO_API_KEY: "operators-own" };
  t.same(await draw(node, "INV", 2), [1, 2]);
  const findings = async () => JSON.stringify(JSON.parse((await folio("doctor -o json", env)).stdout).findings);
  await until(async () => /can't be signed: SIGNING_KEY_FILE .* does not exist/.test(await findings()));
  for (const path of ["checkpoints", "periods/INV/report?period=2026-11"]) {
    const response = await fetch(`${env.FOLIO_SERVER}/api/v1/${path}`);
    const detail = "This node cannot sign checkpoints: SIGNING_KEY_FILE does not exist.";
    t.match([response.status, await response.json()], [503, { detail }], path);
  }

  mkdirSync(join(folder, "keys"));
  writeFileSync(keyFile, pem);
  const listKeys = async () => JSON.parse((await folio("checkpoints --keys -o json", env)).stdout).keys;
  t.same(await listKeys(), [{ node_id: 1, public_key: publicKey }]);
  t.notMatch(await findings(), "SIGNING_KEY_FILE");
  writeFileSync(keyFile, newSigningKey().pem);
  t.has(await listKeys(), [{ public_key: publicKey }], "the key doesn't change while the node runs");
});
