import wholeFile, { type Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import { blocksOf, commandBlocksOf } from "../../docs/page.js";
import { parseMembers } from "../terminal.js";
import { type Machine, Network, pack } from "./machine.js";

// The blocks of the production page and the runbook, and the machines on which they run.

const PAGE = "docs/operations/production.md";
const RUNBOOK = "docs/operations/disasters.md";
export const IDS = [1, 2, 3];
export const SLOWLY = { pollMs: 1000 };
const scriptsOf = (page: string) => commandBlocksOf(page).map((block) => block.map(({ line }) => line).join("\n"));
const blocks = scriptsOf(PAGE);
/** Without the example for a clone, which test/docs/commands.slow.test.ts runs. */
const steps = scriptsOf(RUNBOOK).filter((script) => !script.startsWith("npx "));
export const unused = new Set([...blocks, ...steps]);

function only(page: string, texts: readonly string[], pattern: RegExp): string {
  const [found, ...others] = texts.filter((text) => pattern.test(text));
  if (found === undefined || others.length > 0) throw new Error(`${page} must have one block like ${pattern}`);
  unused.delete(found);
  return found;
}

/** The page's one block of commands that matches. */
export function block(pattern: RegExp): string {
  return only(PAGE, blocks, pattern);
}

/** The runbook's one block of commands that matches. */
export function step(pattern: RegExp): string {
  return only(RUNBOOK, steps, pattern);
}

/** The page's one file in this language that matches. */
export function file(language: string, pattern: RegExp): string {
  return only(PAGE, blocksOf(PAGE, language), pattern);
}

export class Site {
  readonly workstation: Machine;
  readonly network: Network;
  /** Runs on each node's machine before the page's steps. */
  prepare: (machine: Machine) => Promise<void> = async () => {};
  /** Runs on each node's machine once the package is installed. */
  installed: (machine: Machine) => Promise<unknown> = async () => {};
  readonly #machines = new Map<number, Machine>();

  constructor(network: Network, workstation: Machine) {
    this.network = network;
    this.workstation = workstation;
  }

  machine(id: number): Machine {
    const machine = this.#machines.get(id);
    if (machine === undefined) throw new Error(`there is no machine ${id}`);
    return machine;
  }

  /** Steps 1 and 4, on a new machine. */
  async setUp(id: number): Promise<void> {
    await this.install(id);
    await this.machine(id).run(block(/enable --now --no-block/));
  }

  /** The same steps, without starting the node. */
  async install(id: number): Promise<void> {
    const machine = await this.network.boot(id);
    await this.prepare(machine);
    this.#machines.set(id, machine);
    machine.profile = block(/^id=1 /).replace(/\b1\b/g, String(id));
    await machine.run(block(/npm install/));
    await this.installed(machine);
    await this.workstation.run(`${machine.profile}\n${block(/^scp -r folio-config certs/)}`);
    await machine.run(block(/useradd/));
  }

  pidOf(id: number): Promise<string> {
    return this.machine(id).run("sudo systemctl show --value --property=MainPID folio");
  }

  /** Waits until systemd has heard that this node is ready, and then for the others. */
  async membersWith(id: number) {
    await this.machine(id).run("sudo systemctl start folio");
    return parseMembers(await this.workstation.run("folio members --wait -o json 2>/dev/null"));
  }

  /** Waits until the archive has every draw. */
  archived(): Promise<void> {
    const lag = async () => JSON.parse(await this.workstation.run("folio members -o json")).archive.lag_seconds;
    return until(async () => (await lag()) === 0, SLOWLY);
  }
}

let packing: Promise<string> | undefined;

/** Boots the workstation of a new network. Folio is only packed for the first. */
export async function openSite(t: Test): Promise<Site> {
  packing ??= pack(wholeFile);
  const network = new Network(t, await packing);
  return new Site(network, await network.boot(100));
}
