import { cpSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { folderOfVersion, LAST_RELEASE, readAt } from "../../cluster/harness/earlier-version.js";
import { read } from "../container-files.js";
import { startApplications } from "./applications.js";
import { block, IDS, type Site } from "./site.js";

/** The parts of the installed package that a node's machine uses. The libraries stay today's. */
const PARTS = ["package.json", "dist/bin/folio", "cluster/systemd"];

/**
 * Makes the nodes' machines install the last release.
 * @returns `node.env` from that release's production page
 */
export function useLastRelease(site: Site): string {
  const { commit } = LAST_RELEASE;
  for (const part of PARTS) {
    cpSync(join(folderOfVersion(commit), part), join(site.network.shared, "release", part), { recursive: true });
  }
  site.installed = (machine) =>
    machine.run(`cd "$(sudo npm root --global)/folio-numbers"
      sudo rm -r ${PARTS.join(" ")}
      sudo cp -r /mnt/test/release/. .
      sudo chmod +x dist/bin/folio/main.js`);
  const [, settings] =
    /^```ini\n([^`]*^NODE_ID=$[^`]*)^```$/m.exec(readAt(commit, "docs/operations/production.md")) ?? [];
  if (settings === undefined) throw new Error(`the production page of ${commit} has no node.env`);
  return settings;
}

/** Takes the page's steps on one machine after the other, and changes no setting. */
export async function upgradeUnderLoad(t: Test, site: Site): Promise<void> {
  const versions = async () => {
    const { nodes } = JSON.parse(await site.workstation.run("folio members -o json 2>/dev/null"));
    return nodes.map(({ version }: { version: string }) => version);
  };
  t.same(await versions(), Array(3).fill(LAST_RELEASE.version));
  const applications = await startApplications(site.workstation);
  for (const id of IDS) {
    t.same(await applications.failures(), [], `every client draws before node ${id} is upgraded`);
    await site.machine(id).run(block(/npm install/));
    await site.machine(id).run(block(/daemon-reload/));
    t.same((await site.membersWith(id)).voters, IDS);
  }
  t.same(await applications.failures(), [], "no draw has failed");
  const stopped = await applications.stop();
  for (const { name, exitCode, errors } of stopped) t.equal(exitCode, 0, name, { errors });
  // The first number was drawn when the cluster was created.
  const counters = stopped.flatMap(({ numbers }) => numbers.map((number) => Number(number.replace("TEST-", ""))));
  const misplaced = counters.sort((a, b) => a - b).filter((counter, index) => counter !== index + 2);
  t.same(misplaced, [], `the ${counters.length} numbers have no gap or repeat`);
  t.same(await versions(), Array(3).fill(JSON.parse(read("package.json")).version));
  await t.resolves(site.workstation.run("folio doctor"));
}
