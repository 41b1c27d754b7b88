import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { freePorts } from "../../../../cluster/free-ports.js";
import type { MemberView } from "../../../../src/server/api/backend.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { folio, restNode } from "../harness/command-line.js";
import { person } from "../harness/terminal-user.js";

function member(id: number, url: string): MemberView {
  const log = { term: 4, lastIndex: 50, commitIndex: 50, appliedIndex: 50, matchIndex: 50, lag: 0 };
  const addresses = { address: "", grpcAddress: "", restAddress: url.replace("http://", "") };
  return { id, kind: "voter", role: "follower", reachable: true, version: "", newestLevel: 2, ...log, ...addresses };
}

t.test("`checkpoints --keys` lists the key that each member signs with, and fails if one is missing", async (t) => {
  const world = new NumberingWorld();
  world.number("INV");
  const [one, two] = [await restNode(t), await restNode(t)];
  const deadAddress = `127.0.0.1:${(await freePorts(1, "127.0.0.1"))(1).rest}`;
  const run = (server: string, ...nodes: MemberView[]) => {
    for (const [place, { backend }] of [one, two].entries()) {
      backend.world = world;
      backend.view = { ...backend.view, nodeId: place + 1, nodes };
    }
    return folio(`checkpoints --keys --server ${server}`);
  };
  const listed = await run(one.url, member(1, one.url), member(2, two.url));
  const keys: { node_id: number; public_key: string }[] = [];
  for (const [place, { url }] of [one, two].entries()) {
    const { checkpoints } = JSON.parse((await folio(`checkpoints INV --server ${url}`)).stdout);
    keys.push({ node_id: place + 1, public_key: checkpoints[0].public_key });
  }
  t.not(keys[0]?.public_key, keys[1]?.public_key);
  t.same([listed.code, JSON.parse(listed.stdout)], [0, { keys }]);

  const published = await run(`${one.url},${two.url}`, member(1, one.url), member(2, deadAddress));
  t.same(JSON.parse(published.stdout), { keys }, "--server reaches a member whose own address doesn't");
  const partial = await run(one.url, member(1, one.url), member(2, deadAddress));
  t.match(partial, { code: 6, stderr: /the key of node 2 is missing/ });
  t.same(JSON.parse(partial.stdout).keys, [keys[0], { node_id: 2, public_key: null }]);
});

t.test("`verify` takes several keys and files, and reports a signature by another key", async (t) => {
  const folder = t.testdir();
  const close = async (name: string) => {
    const { world, script } = await person(t);
    world.number("INV");
    await script(["close", "INV", "2026-11", "--yes", "--folder", join(folder, name)]);
    const file = join(folder, name, "INV-2026-11.json");
    return { file, key: String(JSON.parse(readFileSync(file, "utf8")).checkpoints[0].public_key) };
  };
  const [a, b] = [await close("a"), await close("b")];
  const verify = async (...words: string[]) => {
    const { code, stdout } = await folio(["verify", ...words]);
    return { code, ...JSON.parse(stdout) };
  };
  const valid = { code: 0, valid: true, files: [a, b].map(({ file }) => ({ file, valid: true })) };
  t.match(await verify(a.file, b.file, "--key", a.key, "--key", b.key), valid);
  t.match(await verify(a.file, b.file, "--key", `${a.key},${b.key}`), valid);
  t.match(await verify(a.file, "--key", a.key), { code: 0, valid: true, prefix: "INV" });

  const faults = [{ kind: "checkpoint", detail: `was signed with a different key: ${b.key}. Each node` }];
  t.match(await verify(b.file, "--key", a.key), { code: 4, valid: false, proven_to_record: null, faults });
  const missing = join(folder, "missing.json");
  t.match(await verify(b.file, missing, a.file, "--key", a.key), {
    code: 4,
    valid: false,
    files: [{ valid: false, faults }, { valid: false, error: /missing\.json/ }, { valid: true }],
  });
  t.match(await folio(["verify", missing, a.file, "-o", "table"]), {
    code: 2,
    stdout: /match the records.*1 of 2 files failed: .*missing\.json\n$/s,
  });

  writeFileSync(b.file, JSON.stringify({ ...JSON.parse(readFileSync(b.file, "utf8")), checkpoints: [] }));
  t.match(await verify(b.file), { code: 4, faults: [{ detail: "the report has no checkpoint" }] });
});
