import { spawnSync } from "node:child_process";
import { cp } from "node:fs/promises";
import t, { type Test } from "tap";
import { shellWord } from "../../src/lib/shell-word.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { deployment } from "./harness/deployment.js";
import { endPause } from "./harness/pause.js";
import { ADMIN_KEY, getJson, untilArchived } from "./harness/real-cluster.js";

const ALL = [1, 2, 3];
const MISSED_DRAWS = 26;
const COMMAND = /`folio (re(?:store|cover) [^`]+)` on node (\d)/;

/** Splits a printed command as a shell does. */
function wordsOf(command: string): string[] {
  return spawnSync("sh", ["-c", `printf '%s\\n' ${command}`], { encoding: "utf8" })
    .stdout.trimEnd()
    .split("\n");
}

const EMPTIED = "The data of node 2 and node 3 is gone";

/**
 * Loses the data of nodes 2 and 3, and checks that all nodes and `folio doctor` give the same advice. With
 * `missesDraws`, the survivor, node 1, is down during the last draws. Returns that advice and the command in it.
 */
async function loseMajority(t: Test, env: Record<string, string>, { missesDraws }: { readonly missesDraws: boolean }) {
  const nodes = await deployment(t, ALL, { AUTO_REJOIN: "false", JOIN: "", ...env });
  await nodes.up(...ALL);
  t.equal(await nodes.draw(1), 1);
  if (missesDraws) {
    await nodes.stop(1);
    for (let count = 0; count < MISSED_DRAWS; count++) await nodes.draw(2);
    await untilArchived([2, 3].map(nodes.origin), "INV");
  }
  await nodes.stop(2, 3);
  for (const id of [2, 3]) await nodes.wipe(id);
  if (missesDraws) await nodes.start(1);
  await nodes.start(2);
  await nodes.start(3, { AUTO_REJOIN: "true" });
  for (const id of ALL) await nodes.until(id, ({ reason }) => reason.includes(EMPTIED));

  const texts = await Promise.all(ALL.map(async (id) => (await nodes.view(id)).reason));
  const doctor = async (ids: readonly number[]) =>
    (await folio(["doctor", "--server", ids.map(nodes.origin).join(), "--api-key", ADMIN_KEY, "-o", "table"])).stdout;
  texts.push(await doctor(ALL), await doctor([2]));
  for (const text of texts) {
    t.notMatch(text, /members remove|repair --rejoin|members add/, "no step needs the lost majority");
    t.equal(text.match(/folio re(store|cover)/g)?.length, 1, "there is one command");
  }
  // The pattern leaves out the first letter of "stop", which may be a capital.
  // Only `doctor` has an administrator's key, so only it names the archive.
  const archive = shellWord(env["BACKUP_TO"] ?? "");
  t.notMatch(texts.slice(ALL.length).join(), "<archive>");
  const advice = texts.map((text) =>
    /top all nodes, and run .*/.exec(text)?.[0].replace("<its-", "<").replace("<archive>", archive),
  );
  t.equal(new Set(advice).size, 1, "the survivor, the empty nodes and doctor agree", { advice });

  // Take the command from the log, the only place that has real folder paths instead of placeholders.
  const logged = (await nodes.log(1)).split("\n").filter((line) => line.includes(EMPTIED));
  t.equal(logged.length, 1);
  await nodes.stop(...ALL);
  const recover = ["recover", "--new-cluster", "--data-dir", nodes.folder(1), "--node-id", "1"];
  return { nodes, recover, advice: advice[0] ?? "", command: COMMAND.exec(JSON.parse(logged[0] ?? "").msg)?.[1] ?? "" };
}

t.test("if the archive has draws that the survivor missed, the advice is a restore, which keeps them", async (t) => {
  const env = { BACKUP_TO: temporaryFolder(t) };
  const { nodes, recover, advice, command } = await loseMajority(t, env, { missesDraws: true });
  const [saving = "", entries] = /The archive extends .* saves (\d+) entries/.exec(advice) ?? [];
  t.ok(Number(entries) >= MISSED_DRAWS, advice);
  const asked = await folio(recover, env);
  t.match(asked, { code: 2, stderr: saving });
  t.equal(COMMAND.exec(asked.stderr)?.[1], command, "recover prints the same command before it asks");
  t.match((await folio(recover)).stderr, "BACKUP_TO isn't set");

  const [copy, archiveCopy] = [temporaryFolder(t), temporaryFolder(t)];
  await cp(nodes.folder(1), copy, { recursive: true });
  await cp(env.BACKUP_TO, archiveCopy, { recursive: true });
  const forced = await folio([...recover.with(3, copy), "--safety-distance", "10", "--yes"], {
    BACKUP_TO: archiveCopy,
  });
  t.match(forced, { code: 0, stderr: saving }, "--yes still recovers");

  const restored = await folio(wordsOf(command), env);
  t.equal(restored.code, 0, restored.stderr);
  await nodes.up(1);
  const last = `INV${String(1 + MISSED_DRAWS).padStart(6, "0")}`;
  const found = await getJson(`${nodes.origin(1)}/api/v1/numbers?prefix=INV&full_number=${last}`);
  t.match(found, { numbers: [{ state: "issued" }] });
  await endPause(nodes.origin(1));
  t.ok(Number(await nodes.draw(1)) > 1 + MISSED_DRAWS);
});

for (const archive of ["has nothing more", "doesn't exist"]) {
  t.test(`if the archive ${archive}, the advice is a recovery, which works as printed`, async (t) => {
    const env = archive === "doesn't exist" ? {} : { BACKUP_TO: temporaryFolder(t) };
    const { nodes, recover, command } = await loseMajority(t, env, { missesDraws: false });
    t.notMatch((await folio(recover, env)).stderr, "folio restore");
    const recovered = await folio([...wordsOf(command.replace("<count>", "10")), "--yes"], env);
    t.equal(recovered.code, 0, recovered.stderr);
    await nodes.up(1);
    await endPause(nodes.origin(1));
    t.equal(await nodes.draw(1), 12);
  });
}
