import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { folioProgram } from "../../src/tools/cli/commands.js";
import { runProgram } from "../lib/child.js";
import { type Caller, callsOf, type Target } from "./caller.js";
import {
  FAR_FUTURE,
  newKey,
  newNumber,
  newNumbers,
  newSequence,
  newTenant,
  oldNumbers,
  type Samples,
  suspendedTenant,
} from "./requests.js";
import { BOOK, newName, SHARED, type State, TEMPLATE } from "./state.js";

const COMMAND_MS = 600_000;
/** The tenants' copies, because all of the large state's definitions are too many for one file. */
const COPIES = `*:${SHARED} -o json`;
const REASON = "--reason benchmark";

/** Runs a command. Its words are split at spaces. @returns its output */
type Folio = (line: string) => Promise<string>;

async function newFile({ folder }: State, extension: string, content: string | Buffer): Promise<string> {
  const name = `${newName()}.${extension}`;
  await writeFile(join(folder, name), content);
  return name;
}

/** Writes a file with the command line, unless an earlier call has. @returns its name */
async function fileFrom(folio: Folio, { folder }: State, command: string, name: string): Promise<string> {
  if (!existsSync(join(folder, name))) await folio(`${command} ${name}`);
  return name;
}

/** The arguments of the commands that change nothing. */
function reads(folio: Folio): Samples<string>["reads"] {
  return {
    status: () => BOOK,
    preview: () => BOOK,
    find: ({ last }) => last.full_number,
    gaps: () => `${BOOK} -o csv`,
    "gaps, all tenants": () => `*:${SHARED} -o csv`,
    unconfirmed: () => `${BOOK} --before ${FAR_FUTURE} -o csv`,
    "unconfirmed, all tenants": () => `*:${SHARED} --before ${FAR_FUTURE} -o csv`,
    validate: () => "-o csv",
    "config get": () => BOOK,
    "config list": () => "-o csv",
    "config export": () => COPIES,
    "apply, nothing changed": async (state) => newFile(state, "json", await folio(`config export ${COPIES}`)),
    "tenants list": () => "-o csv",
    report: ({ month }) => `${BOOK} ${month}`,
    "periods list": () => BOOK,
    audit: () => `${BOOK} --all -o csv`,
    events: () => BOOK,
    export: () => `${BOOK} export.ndjson --force`,
    "export, csv": () => `${BOOK} export.csv --force`,
    "export, xlsx": () => `${BOOK} export.xlsx --force`,
    "export, a month's documents": ({ month }) => `${BOOK} month.ndjson --force --document-period ${month}`,
    checkpoints: () => BOOK,
    summary: () => BOOK,
    "summary, a month": ({ month }) => `${BOOK} --period ${month}`,
    verify: (state) => fileFrom(folio, state, `export ${BOOK}`, "verified.ndjson"),
    reconcile: () => `${BOOK} book.csv`,
    "reconcile, a month": ({ month }) => `${BOOK} month.csv --period ${month} --period-only`,
    "finish-restore, dry run": () => "all.csv --dry-run --except INV",
    backup: () => "backup.folio --force",
    "verify, a backup": (state) => fileFrom(folio, state, "backup", "verified.folio"),
    doctor: () => "-o json",
    "debug bundle": () => `${newName()}.tar.gz`,
    "members list": () => "-o json",
    "keys list": () => "-o json",
    "stock history": () => "--all -o csv",
    "stock export": () => "stock.csv --force",
    "stock import, nothing changed": async (state) =>
      `${await fileFrom(folio, state, "stock export", "products.csv")} --update`,
  };
}

function writes(): Samples<string>["writes"] {
  const number = async (state: State) => `${BOOK} ${(await newNumber(state)).full_number}`;
  const sequence = async (state: State) => (await newSequence(state)).prefix;
  const key = async (state: State) => (await newKey(state)).name;
  return {
    next: () => `${BOOK} --document-ref ${randomUUID()}`,
    batch: () => `${BOOK} 100 --document-ref ${randomUUID()}`,
    reserve: () => `${BOOK} --ttl 3600`,
    confirm: number,
    release: async (state) => `${await number(state)} ${REASON}`,
    void: async (state) => `${await number(state)} ${REASON} --yes`,
    "confirm, a file": async (state) => {
      const rows = (await newNumbers(state)).numbers.map(({ full_number }) => `${full_number}\n`);
      return `${BOOK} --write --no-documents --file ${await newFile(state, "csv", `number\n${rows.join("")}`)}`;
    },
    "correct-date": async (state) => `${await number(state)} ${state.last.document_date} ${REASON} --yes`,
    "config set": () => `${newName()} --template ${TEMPLATE} --yes`,
    "config set, all copies": () => `${SHARED} --description ${newName()} --update-copies --yes`,
    "config delete": async (state) => `${await sequence(state)} ${REASON}`,
    reset: async (state) => `${await sequence(state)} 100 ${REASON} --yes`,
    "tenants add": () => `${newName()} --yes`,
    "tenants suspend": async (state) => `${(await newTenant(state)).tenant} ${REASON}`,
    "tenants resume": async (state) => `${(await suspendedTenant(state)).tenant} ${REASON}`,
    "keys create": () => `${newName()} --role drawer --yes`,
    "keys rotate": key,
    "keys change": async (state) => `${await key(state)} --role reader --yes`,
    "keys revoke": key,
    "stock add": () => "SKU-0 1",
    "stock take": () => "SKU-0 1",
    "stock count": () => "SKU-0 500000 --no-subtract-unshipped --yes",
    "periods close": async (state) => `${await sequence(state)} ${state.month} ${REASON}`,
    close: ({ month }) => `${BOOK} ${month} ${REASON} --folder ${newName()} --yes`,
    "close, all tenants": ({ month }) => `*:${SHARED} ${month} ${REASON} --folder ${newName()} --yes`,
    "import, a tenth of the book": async (state) => {
      const prefix = await sequence(state);
      const rows = oldNumbers(prefix, Math.ceil(state.size / 10)).map(
        ({ full_number, document_ref }) => `${full_number},${document_ref},${state.last.document_date}\n`,
      );
      const list = await newFile(state, "csv", `number,document_ref,document_date\n${rows.join("")}`);
      return `${prefix} ${list} --write ${REASON}`;
    },
  };
}

function namesOf({ commands }: CommandUnknownOpts): string[] {
  return commands.flatMap((command) =>
    command.commands.length === 0 ? command.name() : namesOf(command).map((name) => `${command.name()} ${name}`),
  );
}

export async function commandCaller({ state, origin, apiKey, program }: Target): Promise<Caller> {
  const env = { ...process.env, FOLIO_API_KEY: apiKey, FOLIO_SERVER: origin };
  const folio: Folio = (line) =>
    runProgram(process.execPath, [program, ...line.split(" ")], COMMAND_MS, { env, cwd: state.folder });
  // Shell completion loads every command.
  const names = namesOf(await folioProgram("", ["completion"]));
  const send = (name: string, parameters: string) => folio(`${name} ${parameters}`);
  return { name: "folio", ...callsOf(state, { reads: reads(folio), writes: writes() }, { names, send }) };
}
