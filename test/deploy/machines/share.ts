import type { Test } from "tap";
import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import { until } from "../../cluster/harness/wait.js";
import type { Machine } from "./machine.js";
import { block, type Site, SLOWLY } from "./site.js";

type Fault = "fails" | "hangs";

/**
 * Replaces the machine's share with a FUSE mount that has no server, which behaves like a lost network share. Calls
 * hang while a process holds its device open, and fail otherwise.
 */
export async function breakShare(machine: Machine, fault: Fault): Promise<void> {
  await machine.run(`sudo sh -ec '
    umount --lazy /mnt/backups
    exec 3<>/dev/fuse
    mount --internal-only -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0,allow_other share /mnt/backups
    ${fault === "hangs" ? "setsid sleep infinity </dev/null >/dev/null 2>&1 &" : ""}'`);
}

export async function serveWithBrokenShare(t: Test, site: Site, fault: Fault): Promise<void> {
  const id = 2;
  const machine = site.machine(id);
  const folio = (line: string) => site.workstation.run(`folio ${line} --server https://${machine.address}:8080`);
  const view = async () => JSON.parse(await folio("members -o json")) as Cluster;
  await breakShare(machine, fault);
  await machine.run(block(/^sudo systemctl restart folio$/));
  const pid = await site.pidOf(id);
  t.match(await folio("next TEST --document-ref first-draw --plain"), "TEST-0001", "the node serves");

  await folio(`members transfer ${id}`);
  const broken = await view();
  t.match(broken, { leader_id: id, archive: { causes: ["archiveFailing"] } });
  await machine.run(block(/umount/));
  // No other node has written these entries, because only the leader archives.
  await until(async () => ((await view()).archive?.last_index ?? 0) > broken.applied_index, SLOWLY);
  t.match(await view(), { leader_id: id, archive: { problem: /^$/ } });
  t.equal(await site.pidOf(id), pid, "the node wasn't restarted");
}
