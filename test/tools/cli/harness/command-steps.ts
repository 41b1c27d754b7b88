import { readFileSync, writeFileSync } from "node:fs";
import type { CommandUnknownOpts as Command } from "@commander-js/extra-typings";
import { folioProgram } from "../../../../src/tools/cli/commands.js";
import { commandsBelow, fullName } from "./command-tree.js";

// One use of each command, for test/tools/cli/every-command.slow.test.ts.

interface Step {
  /** What follows the command's name. PEER stands for the node's peer address. */
  readonly given?: string;
  readonly before?: () => void;
  /** The exit code with a closed pipe. Default: 0. */
  readonly code?: number;
  /** Proves the work: another command and what it prints afterwards, or a file that then exists. */
  readonly shows?: readonly [line: string, output: RegExp];
  readonly creates?: string;
  /** Default: a real node's REST port. A single node can't change its members, so a scripted one records those calls. */
  readonly on?: "inventory" | "scripted";
  /** The exit code behind a gateway that answers everything itself. Default: 6 or 7. */
  readonly behindGateway?: number;
  /** The write finds nothing to change here, so it has no response to lose. */
  readonly isIdle?: true;
}

const WHY = "--reason test";
const NEW_NODE = "--data-dir restored --node-id 9";
const alterExport = () => writeFileSync("a.ndjson", readFileSync("a.ndjson", "utf8").replace("A000001", "A000009"));

/** The steps run in this order, and build on each other. */
export const STEPS: Readonly<Record<string, Step>> = {
  next: { given: "A", shows: ["find A000001", /issued/] },
  batch: { given: "A 3", shows: ["find A000004", /issued/] },
  reserve: { given: "A --ttl 600", shows: ["find A000005", /reserved/] },
  confirm: { given: "A A000001", shows: ["find A000001", /confirmed/] },
  release: { given: `A A000002 ${WHY}`, shows: ["find A000002", /released/] },
  void: { given: `A A000003 ${WHY}`, shows: ["find A000003", /void/] },
  gaps: { given: "A" },
  unconfirmed: { given: "A --before 2020-01-01" },
  validate: {},
  status: { given: "A" },
  preview: { given: "A" },
  find: { given: "A000099", code: 3 },
  apply: { given: "sequences.yaml", shows: ["config get T", /"per_tenant": true/] },
  "config get": { given: "A" },
  "config set": { given: "R --maximum 100 --time-zone Asia/Tokyo", shows: ["config get R", /Tokyo/] },
  "config add-range": { given: "R 501 600", shows: ["config get R", /"start": 501/] },
  "config remove-range": { given: "R 501", shows: ["config get R", /"version": 3/] },
  "config export": {},
  "config list": {},
  "config refresh-zones": {},
  reset: { given: `R 50 ${WHY}`, shows: ["status R", /R000051/] },
  explain: { given: "R --counter 40 --reason spoilt", shows: ["gaps R", /spoilt/] },
  "config delete": { given: `R --force ${WHY}`, shows: ["audit R --kind deleted", /deleted/] },
  "tenants add": { given: "acme globex", shows: ["tenants", /globex/] },
  "tenants suspend": { given: `acme ${WHY}`, shows: ["tenants --search acme", /"suspended": true/] },
  "tenants resume": { given: `acme ${WHY}`, shows: ["tenants --search acme", /"suspended": false/] },
  "tenants list": {},
  import: { given: `OLD old.csv --write ${WHY}`, shows: ["status OLD", /OLD000003/] },
  "give-up-import": { given: `OLD OLD000009 ${WHY}`, code: 3 },
  reconcile: { given: "OLD other.csv", code: 4 },
  "correct-date": { given: `OLD OLD000002 2020-03-09 ${WHY}`, shows: ["find OLD000002", /2020-03-09/] },
  report: { given: "OLD 2020-03" },
  close: { given: `OLD 2020-03 --yes ${WHY}`, shows: ["periods list OLD", /2020-03/] },
  "periods close": { given: `OLD 2020-04 ${WHY}`, shows: ["periods list OLD", /2020-04/] },
  "periods open": { given: "OLD 2020-04 --reason mistake", shows: ["audit OLD", /mistake/] },
  "periods list": { given: "OLD" },
  audit: {},
  events: {},
  export: { given: "A a.ndjson", creates: "a.ndjson" },
  verify: { given: "a.ndjson", before: alterExport, code: 4 },
  checkpoints: {},
  summary: { given: "A" },
  "stock import": { given: "products.csv", shows: ["stock export", /Lamp/] },
  "stock add": { given: "P1 5 --reason delivered", shows: ["stock history", /delivered/] },
  "stock take": { given: "P1 1 --reason broken", shows: ["stock history", /broken/] },
  "stock count": { given: "P1 20 --reason yearly", shows: ["stock history", /yearly/] },
  "stock allot": { given: "south P1 3", on: "inventory", shows: ["stock allotments", /south/] },
  "stock move": { given: "P1 2 --to south --reason opening", shows: ["stock history", /opening/] },
  "stock allotments": { on: "inventory" },
  "stock history": {},
  "stock export": { given: "stock.csv", creates: "stock.csv" },
  "members list": {},
  "members add": { given: "4 127.0.0.1:7070", on: "scripted" },
  "members promote": { given: "4", on: "scripted" },
  "members remove": { given: "4", on: "scripted" },
  "members transfer": { on: "scripted" },
  "members dismiss": { given: "5f0c2a9e41d7483b9a6e0d1c7b38f254", on: "scripted" },
  "members trust": { given: "1", on: "scripted" },
  "members resize": { given: "1", isIdle: true },
  "keys create": { given: "erp --yes", shows: ["keys list", /erp/] },
  "keys rotate": { given: "erp", shows: ["audit --kind cluster", /rotate/] },
  "keys change": { given: "erp --role reader", shows: ["keys list", /reader/] },
  "keys revoke": { given: "erp", shows: ["keys list", /"erp"[^}]*"keys": \[\]/] },
  "keys list": {},
  "clock set-back": { given: WHY },
  "change-settings": { given: "--idempotency-keys-max 5000 --reason fewer", shows: ["audit --kind cluster", /fewer/] },
  "finish-restore": { given: "billing.csv --yes", code: 4, isIdle: true },
  "end-skipping": { given: WHY },
  demo: { given: "basic", shows: ["audit --client-id demo", /demo/] },
  doctor: { code: 1 },
  // A bundle records what the addresses returned, whatever that is.
  "debug bundle": { given: "bundle.zip", creates: "bundle.zip", behindGateway: 0 },
  backup: { given: "folio.backup", creates: "folio.backup", behindGateway: 1 },
  restore: { given: `folio.backup ${NEW_NODE} --address PEER --safety-distance 10`, creates: "restored" },
  recover: { given: `--new-cluster ${NEW_NODE} --safety-distance 10 --yes` },
  repair: { given: `--rejoin ${NEW_NODE} --join PEER` },
  archive: {},
  "start-afresh": { given: "archive --yes" },
  certs: { given: "certs", creates: "certs" },
  // No local cluster runs in this folder.
  "cluster add": { code: 1 },
  "cluster remove": { given: "2", code: 1 },
  completion: {},
};

export const FILES = {
  "sequences.yaml": "sequences:\n  OLD: { any_date: true }\n  T: { per_tenant: true }\n",
  "old.csv": "Number,Date\nOLD000001,2020-03-01\nOLD000002,2020-03-02\n",
  "other.csv": "Number\nOLD000007\n",
  "billing.csv": "full_number,document_date,document_ref,status,sequence,tenant\n",
  "products.csv": "SKU,Name,Stock,Price\nP1,Lamp,10,9.50\n",
  archive: {},
};

/** All commands by their full names, except those that only group others. */
export async function allCommands(): Promise<ReadonlyMap<string, Command>> {
  const all = commandsBelow(await folioProgram("1.0.0", ["completion"]));
  const runnable = all.filter(({ commands, options }) => commands.length === 0 || options.length > 0);
  return new Map(runnable.map((command) => [fullName(command), command]));
}

export const hasOption = (command: Command | undefined, name: string) =>
  command?.options.some(({ long }) => long === name);
