import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { ownSigner } from "../../../server/api/harness/signer.js";
import { isPrivateFile } from "../../../support/private-file.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../harness/command-line.js";
import { draw, soloNode } from "../harness/single-node.js";

t.test("a node's backups and exports can be verified against its signed checkpoints", async (t) => {
  const folder = temporaryFolder(t);
  const dataDir = join(folder, "data");
  // A single node with id 1, whose administrator key is "operators-own".
  const { node, restPort } = await soloNode(dataDir, 1, "operators-own");
  t.teardown(() => node.stop(0));
  const env = { FOLIO_SERVER: `http://127.0.0.1:${restPort}` };
  await draw(node, "INV", 3);
  const [checkpointFile, backup, exported] = ["kept.json", "folio.backup", "INV.ndjson"].map((name) =>
    join(folder, name),
  ) as [string, string, string];
  const checkpoints = await folio("checkpoints -o json", env);
  t.equal(checkpoints.code, 0, checkpoints.stderr);
  await writeFile(checkpointFile, checkpoints.stdout);
  await draw(node, "INV", 1);
  t.equal((await folio(["backup", backup, "--api-key", "operators-own"], env)).code, 0);
  t.equal((await folio(["export", "INV", exported], env)).code, 0);

  const verified = await folio(["verify", backup, "--checkpoint", checkpointFile, "-o", "json"]);
  const { journal, checkpoints: listed } = JSON.parse(checkpoints.stdout);
  t.equal(verified.code, 0, verified.stderr);
  t.match(JSON.parse(verified.stdout), { valid: true, proven_to_entry: journal.record, faults: [] });
  const key = listed[0].public_key;
  t.has(JSON.parse(verified.stdout), { signing_keys: [key], key_given: false, key_vouched: false });
  const withKey = async (...more: string[]) => (await folio(["verify", backup, "--key", key, ...more])).stdout;
  t.has(JSON.parse(await withKey("--checkpoint", checkpointFile)), { signing_keys: [key], key_vouched: true });
  t.match(await withKey("--checkpoint", checkpointFile, "-o", "table"), `${key}\n--key vouched for this key`);
  t.has(JSON.parse(await withKey()), { valid: false, signing_keys: [], key_given: true, key_vouched: false });
  const part = await folio(["verify", exported, "--checkpoint", checkpointFile, "--key", key, "-o", "json"]);
  t.match(JSON.parse(part.stdout), { valid: true, last_record: 4, proven_to_record: 3 });
  const other = await folio([
    "verify",
    exported,
    "--checkpoint",
    checkpointFile,
    "--key",
    (await ownSigner().sign("")).publicKey,
  ]);
  t.match(other, { code: 2, stderr: /signed with a different key/ });

  const file = join(dataDir, "checkpoint-key.pem");
  await isPrivateFile(t, file);
  t.match(await readFile(file, "utf8"), /^-----BEGIN PRIVATE KEY-----/);
  t.equal(JSON.parse((await folio("checkpoints INV -o json", env)).stdout).checkpoints[0].public_key, key);
});
