import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { isPaused } from "../../../../src/sequence/bounds/bounds.js";
import type { Backend } from "../../../../src/server/api/backend.js";
import { fetch } from "../../../cluster/harness/wait.js";
import { DAY_MS, draw, fullNumbers, NOWHERE } from "../../../sequence/world.js";
import { stopClock } from "../../../support/clock.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import type { Outcome } from "../../../tools/cli/harness/in-process.js";
import { ScriptedBackend, startTestServer } from "../../api/harness/rest.js";
import { Disks } from "./cluster.js";
import { Company } from "./company.js";
import { Violation } from "./oracle.js";
import { rebuild, type Source } from "./orders.js";
import { SingleNode } from "./single-node.js";

/** A row of the application's table. Times are in ms since the epoch. */
export interface Invoice {
  readonly id: string;
  readonly site: string;
  readonly dated: string;
  readonly finalAt: number;
  /** Both are undefined while it waits for its number. */
  number?: string;
  drawnAt?: number;
}

/** The settings of INV that decide its texts and counters. */
export interface Form {
  readonly template: string;
  readonly resetRule?: "never" | "yearly" | "monthly";
  readonly scope?: "global" | "site";
}

const PRODUCTION = { name: "production", backupTo: undefined, keepDays: 1, counts: true };

/**
 * An application that numbers its invoices from the sequence INV, and an operator who types real `folio` commands. The
 * node runs in memory, behind the real REST API.
 */
export class Office {
  readonly invoices: Invoice[] = [];
  /** What has happened, for the report of a failure. */
  readonly lines: string[];
  readonly #t: Test;
  readonly #company = new Company(1, 1);
  readonly #listFile: string;
  #node!: SingleNode;
  #server = "";
  #backup: Source | undefined;

  private constructor(t: Test) {
    this.#t = t;
    this.#listFile = join(temporaryFolder(t), "invoices.csv");
    this.lines = this.#company.lines;
  }

  static async open(t: Test, day: string, form: Form): Promise<Office> {
    const office = new Office(t);
    office.passDays((Date.parse(`${day}T08:00:00Z`) - office.now) / DAY_MS);
    await office.#start(new Disks());
    await office.change(form);
    return office;
  }

  get now(): number {
    return this.#company.time.wall();
  }

  /** The date that many days ago. */
  day(daysAgo = 0): string {
    return new Date(this.now - daysAgo * DAY_MS).toISOString().slice(0, 10);
  }

  passDays(days: number): void {
    this.#company.time.offsetMs += days * DAY_MS;
    stopClock(this.#t, this.now);
    this.lines.push(`it is ${this.day()}`);
  }

  async folio(...words: string[]): Promise<Outcome> {
    const outcome = await folio(words, { FOLIO_SERVER: this.#server, FOLIO_API_KEY: "admin-key" });
    this.lines.push(`folio ${words.join(" ")}: exit ${outcome.code} ${outcome.stderr.trim()}`);
    return outcome;
  }

  /** Runs a command that must succeed. @throws Violation */
  async run(...words: string[]): Promise<Outcome> {
    const outcome = await this.folio(...words);
    if (outcome.code !== 0) throw new Violation(`folio ${words[0]} failed: ${outcome.stdout}${outcome.stderr}`);
    return outcome;
  }

  /** The call that the manual gives for lists that were imported by hand. @throws Violation */
  async resumeComplete(): Promise<void> {
    const response = await fetch(`${this.#server}/api/v1/cluster/resume-sequence`, {
      method: "POST",
      headers: { "x-api-key": "admin-key", "content-type": "application/json" },
      body: JSON.stringify({ prefix: "INV", complete: true, reason: "the list is complete" }),
    });
    const text = await response.text();
    this.lines.push(`INV resumes as complete: ${text}`);
    if (!response.ok) throw new Violation(`INV can't resume as complete: ${text}`);
  }

  change({ template, resetRule = "never", scope = "global" }: Form): Promise<Outcome> {
    return this.run("config", "set", "INV", "--template", template, "--reset-rule", resetRule, "--scope", scope);
  }

  /** Saves a final invoice, which waits for its number. */
  finalise({ site = "A", dated = this.day() } = {}): Invoice {
    const invoice = { id: `invoice-${this.invoices.length + 1}`, site, dated, finalAt: this.now };
    this.invoices.push(invoice);
    return invoice;
  }

  async bill(fields: Parameters<Office["finalise"]>[0] = {}): Promise<string> {
    return this.#number(this.finalise(fields));
  }

  /** What the application's timer does. */
  async numberWaiting(): Promise<void> {
    for (const invoice of this.invoices.filter(({ number }) => number === undefined)) await this.#number(invoice);
  }

  /** Draws for the invoice, and doesn't save the result. */
  async draw({ id, site, dated }: Invoice): Promise<string> {
    if (isPaused(this.#node.tables, "INV")) throw new Error("no node would draw from a paused sequence");
    const command = draw("INV", { documentRef: id, documentDate: dated, scope: { ...NOWHERE, site } });
    const result = await this.#node.run(command, () => ({}));
    if (result.kind !== "drawn") throw new Violation(`the draw for ${id} was rejected: ${Object(result).detail}`);
    return fullNumbers(result).join();
  }

  async backUp(): Promise<void> {
    this.#backup = { kind: "file", name: "folio.backup", chunks: await this.#node.snapshot() };
    this.lines.push("the backup is taken");
  }

  /** Loses the node, restores the backup, and starts the new node. */
  async restore(distance: number): Promise<void> {
    if (this.#backup === undefined) throw new Error("there is no backup");
    await this.#node.stop("SIGKILL");
    const order = { source: this.#backup, shell: undefined, replace: undefined, counts: true };
    const outcome = await rebuild(this.#company, { ...order, distance: () => distance });
    if (outcome.kind !== "done") throw new Violation(outcome.message);
    await this.#start(outcome.disks);
  }

  /** Exports the numbered ones of these invoices. @returns the file */
  export(invoices: readonly Invoice[] = this.invoices): string {
    const rows = invoices.flatMap(({ number, dated, id }) => (number === undefined ? [] : `${number},${dated},${id}`));
    writeFileSync(this.#listFile, ["number,dated,document_ref", ...rows].join("\n"));
    return this.#listFile;
  }

  /** @throws Violation if another invoice has the number */
  async #number(invoice: Invoice): Promise<string> {
    const number = await this.draw(invoice);
    this.lines.push(`${invoice.id}, dated ${invoice.dated}, gets ${number}`);
    if (this.invoices.some((other) => other.number === number)) throw new Violation(`${number} was issued twice`);
    Object.assign(invoice, { number, drawnAt: this.now });
    return number;
  }

  async #start(disks: Disks): Promise<void> {
    const node = await SingleNode.start(this.#company, disks, PRODUCTION);
    // An empty node creates its cluster when it is first asked whether it serves.
    await node.obstacle();
    const view = { ...new ScriptedBackend().cluster(), level: NEWEST_LEVEL, timeAheadMs: 0 };
    const served = { servedBy: 1, leaderId: 1, lag: 0, clusterHealthy: true };
    // An import proposes several commands at once, and this node applies one entry at a time.
    let previous: Promise<unknown> = Promise.resolve();
    const backend: Backend = {
      propose: (command) => {
        const result = previous.then(() => node.run(command, () => ({})));
        previous = result;
        return result;
      },
      query: async (query, fields) => ({
        ...served,
        answer: await node.query(query, fields),
        appliedIndex: disks.tip?.index ?? 0,
      }),
      cluster: () => view,
    };
    const { app } = await startTestServer(this.#t, { backend });
    this.#node = node;
    this.#server = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  }
}
