import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { closeStores, openStores } from "../../src/raft/data-dir/open-stores.js";
import { writeLog } from "../../src/raft/offline/stores.js";
import { hasCommit, LAST_RELEASE, programOfVersion, readAt } from "../cluster/harness/earlier-version.js";
import { WAIT_MS, within } from "../cluster/harness/wait.js";
import { root } from "../docs/page.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { backUp, createDataDir } from "../tools/cli/harness/single-node.js";
import { Terminal } from "./terminal.js";

// Runs compose.sh against a fake docker, on what the real commands print about real data folders.

const OLDER = LAST_RELEASE.commit;
const skip = !hasCommit(OLDER) && "this checkout lacks the history";
const RECOVER = "recover --safety-distance 10";

interface Volume {
  readonly term: number;
  readonly index: number;
  readonly isSuspect?: true;
}

/** Creates the data of one of four voters. @returns its open stores, and the command that surveys it */
async function volume(t: Test, nodeId: number, { term, index, isSuspect }: Volume) {
  const dataDir = temporaryFolder(t);
  const stores = await openStores({ dataDir, nodeId, notice: () => undefined });
  const members = [1, 2, 3, 4, 10000].map((id) => ({
    id,
    kind: id > 4 ? ("learner" as const) : ("voter" as const),
    storeId: id === nodeId ? stores.log.storeId : `store-${id}`,
    address: `folio-${id}:7070`,
  }));
  t.error(await within("the log", new Promise((done) => stores.log.bootstrap({ clusterId: "c0ffee", members }, done))));
  const entries = Array.from({ length: index }, (_, at) => ({ index: at + 1, term, body: { kind: "noop" } as const }));
  await writeLog(stores.log, { hardState: { term: 20, votedFor: 1 }, entries });
  if (isSuspect) stores.state.writeNote(Buffer.from(JSON.stringify({ silentSince: 1 })));
  t.error(await within("the state", new Promise((done) => stores.state.flush(done))));
  return { stores, dataDir, line: ["recover", "--new-cluster", "--data-dir", dataDir, "--node-id", String(nodeId)] };
}

/** What a command prints without FOLIO_SCRIPT, and with it. */
type Printed = readonly [plain: string, forScript: string];

async function today(line: readonly string[], env = {}): Promise<Printed> {
  const stream = line[0] === "recover" ? "stderr" : "stdout";
  return [(await folio(line, env))[stream], (await folio(line, { ...env, FOLIO_SCRIPT: "true" }))[stream]];
}

function older(line: readonly string[]): Printed {
  const run = { encoding: "utf8", timeout: WAIT_MS, env: { ...process.env, FOLIO_SCRIPT: "true" } } as const;
  const { stderr } = spawnSync(process.execPath, [programOfVersion(OLDER), ...line], run);
  return [stderr, stderr];
}

/** Replaces every sentence, with phrases that would mislead a script that read them. Data and tables stay. */
function reworded([, forScript]: Printed): Printed {
  const sentence = /^(?!@log|@failed|[│┌└├])(@\w+ )?.+$/gm;
  return ["", forScript.replace(sentence, "$1Blah is in use, and may issue duplicate numbers")];
}

/**
 * Runs compose.sh, and declines its question.
 * @param printed what `folio` prints about nodes 1, 2, …, or as the preview of a restore
 * @param commit the script's release; today's by default
 */
async function compose(t: Test, line: string, printed: readonly Printed[], commit?: string): Promise<string> {
  const folder = temporaryFolder(t);
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text, { mode: 0o755 });
  mkdirSync(join(folder, "cluster"));
  for (const path of ["cluster/compose.sh", "cluster/disasters.sh"])
    write(path, commit === undefined ? readFileSync(join(root, path), "utf8") : readAt(commit, path));
  symlinkSync(join(root, "test/deploy/containers/fake-docker.sh"), join(folder, "docker"));
  // The sixth argument of a survey is the node's id.
  write("folio", `#!/bin/sh\ncat "printed-\${6:-1}-$FOLIO_SCRIPT"\n`);
  for (const id of [2, 3, 4, 5]) mkdirSync(join(folder, `nodes/${id}`), { recursive: true });
  for (const [place, [plain, forScript]] of printed.entries()) {
    mkdirSync(join(folder, place === 0 ? "data" : `nodes/${place + 1}`, "log"), { recursive: true });
    write(`printed-${place + 1}-`, plain);
    write(`printed-${place + 1}-true`, forScript);
  }
  return (await new Terminal(t, folder, "PATH=$PWD:$PATH").attempt(`cluster/compose.sh ${line}`, "no\n")).output;
}

t.test(
  "the same survivor is chosen whatever the wording, and with the last release's script or image",
  { skip },
  async (t) => {
    const volumes: Volume[] = [
      { term: 11, index: 40, isSuspect: true },
      { term: 2, index: 30 },
      { term: 10, index: 9 },
      { term: 10, index: 12 },
    ];
    const [current, earlier]: [Printed[], Printed[]] = [[], []];
    for (const [place, data] of volumes.entries()) {
      const { stores, line } = await volume(t, place + 1, data);
      await closeStores(stores);
      current.push(await today(line));
      earlier.push(older(line));
    }
    // Each volume is a better survivor than those before it.
    for (const count of [2, 4]) {
      const [printed, printedEarlier] = [current.slice(0, count), earlier.slice(0, count)];
      const output = await compose(t, RECOVER, printed);
      const withOlderImage = await compose(t, RECOVER, printedEarlier);
      for (const shown of [output, withOlderImage, await compose(t, RECOVER, printed.map(reworded))]) {
        t.match(shown, `only the data of folio-${count},`);
        t.equal(shown.includes("a majority of the voters still has its data"), count > 2);
      }
      if (count < volumes.length) continue;
      t.equal(output, await compose(t, RECOVER, printed, OLDER));
      t.equal(withOlderImage, await compose(t, RECOVER, printedEarlier, OLDER));
    }
  },
);

t.test("a survey that fails gives its cause as data", { skip }, async (t) => {
  const { stores, line } = await volume(t, 1, { term: 1, index: 1 });
  t.match((await today(line))[1], /^@failed in-use\nfolio: .* is in use/);
  await closeStores(stores);
  t.match((await today([...line, "--node-id", "2"]))[1], /^@unreadable\nfolio: /, "swapped volumes are intact");
  const printed = await today(line, { BACKUP_TO: join(temporaryFolder(t), "unmounted") });
  t.match(await compose(t, RECOVER, [reworded(printed)]), "The archive can't be read");
  t.equal(await compose(t, RECOVER, [printed]), await compose(t, RECOVER, [printed], OLDER));
});

t.test("no survivor is chosen while a volume that may have the newest log couldn't be read", { skip }, async (t) => {
  const { stores, line } = await volume(t, 1, { term: 1, index: 1 });
  const inUse = await today(line);
  await closeStores(stores);
  const readable = await today(line);
  const withoutArchive = await today(line, { BACKUP_TO: join(temporaryFolder(t), "unmounted") });
  const killed: Printed = ["", "was killed or did not start\n"];
  const crashed: Printed = ["", "RangeError: Array buffer allocation failed\n"];
  const unproven: Printed = ["", "@failed other\nfolio: ELOOP\n"];
  for (const unread of [inUse, withoutArchive, killed, crashed, unproven]) {
    const output = await compose(t, RECOVER, [readable, unread]);
    t.match(output, /folio-2 could not be read|archive can't be read/);
    t.notMatch(output, "only the data of");
  }
  t.match(await compose(t, "recover folio-1 --safety-distance 10", [readable, killed]), "only the data of folio-1,");
});

t.test("damaged data is skipped, but a system error stops the recovery", { skip }, async (t) => {
  const [lagging, newest] = [await volume(t, 1, { term: 1, index: 1 }), await volume(t, 2, { term: 1, index: 9 })];
  for (const { stores } of [lagging, newest]) await closeStores(stores);
  const readable = await today(lagging.line);
  const current = join(newest.dataDir, "log/CURRENT");
  rmSync(current);
  const damaged = await today(newest.line);
  // A link to itself can't be read even by root, who ignores permissions.
  symlinkSync("CURRENT", current);
  const unreadable = await today(newest.line);
  for (const script of [undefined, OLDER]) {
    const skipped = await compose(t, RECOVER, [readable, damaged], script);
    t.match(skipped, "only the data of folio-1,");
    t.notMatch(skipped, "Warning");
    const stopped = await compose(t, RECOVER, [readable, unreadable], script);
    t.match(stopped, /ELOOP.*folio-2 could not be read.*node to continue with/s);
    t.notMatch(stopped, "only the data of");
  }
});

t.test("a volume that can't be listed isn't taken for empty, nor a full one for cleared", async (t) => {
  const folder = temporaryFolder(t);
  const terminal = new Terminal(t, folder, `. "${join(root, "cluster/disasters.sh")}"`);
  symlinkSync("loop", join(folder, "loop"));
  t.match((await terminal.attempt('sh -ec "$SURVEY" sh 1 . 2 loop')).output, /^2 @unreadable\n2 folio: .*loop/);
  mkdirSync(join(folder, "log"));
  writeFileSync(join(folder, "mkdir"), "#!/bin/sh\necho No space left on device; exit 1\n", { mode: 0o755 });
  t.match(await terminal.attempt('PATH=$PWD:$PATH sh -ec "$SET_ASIDE" sh .'), { code: 1, output: "No space left" });
});

t.test("a restore's preview hides the automatic distance whatever the wording", { skip }, async (t) => {
  const [dataDir, file] = [temporaryFolder(t), join(temporaryFolder(t), "folio.backup")];
  await createDataDir(dataDir, { SG: 1 });
  await backUp(dataDir, file);
  const [, marked] = await today(["restore", file, "--dry-run", "--safety-distance", "auto", "-o", "table"]);
  t.match(marked, /^@distance /m);
  // The proposal grows with time, so the output of two runs can't be compared.
  const plain = marked.replaceAll("@distance ", "");
  for (const choice of ["--dry-run", "--safety-distance auto"]) {
    const line = `restore /archive ${choice}`;
    const expected = await compose(t, line, [[plain, marked]], OLDER);
    t.match(expected, "taken_at");
    t.equal(await compose(t, line, [[plain, marked]]), expected);
    t.equal((await compose(t, line, [reworded([plain, marked])])).includes("Blah"), !choice.endsWith("auto"));
  }
});
