import type { Test } from "tap";
import type { Machine } from "./machine.js";
import { type Callers, exportLists, withBothLists } from "./restore.js";
import { block, type Site } from "./site.js";

/** Starts a command that runs until Ctrl-C. @returns a function that interrupts it */
function inTerminal(machine: Machine, name: string, line: string): () => Promise<void> {
  const ended = machine.run(`echo $$ >${name}.pid; exec setsid ${line}`).catch(String);
  return async () => {
    await machine.run(`sudo kill -INT $(cat ${name}.pid)`);
    await ended;
  };
}

/** Takes the steps of "Rehearse a restore". The application numbers more invoices after the export. */
export async function rehearse(t: Test, site: Site, { billing }: Callers): Promise<void> {
  const [machine, { workstation }] = [site.machine(2), site];
  await billing.save("INV", 2);
  await billing.numbered();
  await site.archived();
  const histories = async () =>
    (await machine.run(`sudo sh -c 'set -a; . /etc/folio/node.env; folio archive -o json'`)).match(
      /"cluster_id": ?"\w+"/g,
    );
  const before = await histories();
  t.equal(before?.length, 1);
  await machine.run(block(/--drill/));
  const interrupt = inTerminal(machine, "drill", block(/folio node$/));
  const found = await machine.run(block(/folio find .*:8180/));
  await interrupt();
  t.match(found, "TEST-0001");
  await machine.run(block(/^sudo rm/));
  t.same(await histories(), before, "the drill adds nothing to the archive");

  const exported = await workstation.run(`${block(/^exported=/)}\necho "$exported"`);
  await exportLists(site);
  await billing.save("INV", 2);
  await billing.numbered();
  const trail = () => workstation.run("folio audit INV --all -o csv");
  const trailBefore = await trail();
  const compare = (command: string) => workstation.run(`exported=${exported}\n${command} -o table 2>&1`);
  await t.rejects(compare(block(/finish-restore/)), /\bROWS\b/, "the dry run notices a forgotten list");
  t.match(await compare(withBothLists(block(/finish-restore/))), "The listed numbers agree with Folio");
  t.equal(await trail(), trailBefore, "production's trail is unchanged");
}
