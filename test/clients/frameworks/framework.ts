import { spawn } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import type { Test } from "tap";
import { BUILD_MS, once, within } from "../../cluster/harness/wait.js";
import { PAGE } from "../../docs/afterwards/existing-table.js";
import { blocksOf } from "../../docs/page.js";
import type { Command } from "../language.js";

/** An application with the table `sales`. Its methods are the steps of its life, in order, and each one migrates. */
export interface Project {
  /** Writes the application as it was before Folio. */
  create(): Promise<void>;
  /** Adds the page's code. Unless it had provisional numbers, it also reverts that migration, and runs it again. */
  adopt(): Promise<void>;
  /** Adds this SQL as the page says, in a second migration, which it also reverts and runs again. */
  guard(sql: string): Promise<void>;
  /** Widens the number's column to 60 characters, and renames `status` to `state`. */
  widenAndRename(): Promise<void>;
  /** Has the framework generate a migration for a new column, `note`. */
  addNote(): Promise<void>;
  readonly migrations: string;
  /** Runs the application for a `Session`. */
  readonly program: Command;
}

export interface Framework {
  readonly name: string;
  readonly skip: string | false;
  /** Spells the page's column names in a text as this framework does, between quotes if it changes them. */
  spell(text: string, quote?: string): string;
  project(folder: string): Project;
}

/** The page's blocks in a language. The last one has the lines that issue an invoice, and those that clear a copy. */
export function recipeIn(language: string) {
  const blocks = blocksOf(PAGE, language);
  const [, issue = "", copy = ""] = String(blocks.at(-1)).split(/^(?:#|\/\/) .*\n/m);
  return { blocks, issue, copy };
}

export function writeFiles(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}

/** The paths of the migrations in a folder, oldest first. */
export function migrationsIn(folder: string): readonly string[] {
  const names = readdirSync(folder).filter((name) => /^\d/.test(name));
  return names.sort().map((name) => join(folder, name));
}

/** Edits the newest migration, as a user does after generating it. */
export function editMigration(folder: string, place: RegExp, edit: (found: string) => string): void {
  const path = String(migrationsIn(folder).at(-1));
  const text = readFileSync(path, "utf8");
  if (!place.test(text)) throw new Error(`${place} isn't in ${text}`);
  writeFileSync(path, text.replace(place, edit));
}

/**
 * A running application. It keeps its objects by name, so they can go stale, and answers each request with a line:
 *
 * - `create NAME` saves a draft, and `copy NAME ID` a copy of that row as a draft. Both answer with the new id.
 * - `load NAME ID` reads a row.
 * - `issue NAME` and `pay NAME` change the status and save, and `save NAME` writes every column back.
 * - `reprice NAME` saves another total.
 * - A save that the guard rejects is answered with `rejected`.
 * - `show NAME ID` answers with that row's number, from the cache if the framework has one.
 */
export function startSession(t: Test, { program, parameters, cwd, env }: Command) {
  const child = spawn(program, parameters, { cwd, env: { ...process.env, ...env } });
  let log = "";
  child.stderr.on("data", (chunk) => {
    log += chunk;
  });
  const closed = once(child, "close");
  const stop = async () => {
    child.kill("SIGKILL");
    await closed;
  };
  t.teardown(stop);
  const answers = createInterface(child.stdout)[Symbol.asyncIterator]();
  const ask = async (request: string): Promise<string> => {
    child.stdin.write(`${request}\n`);
    const { done, value } = await within(`an answer to ${request}`, answers.next(), BUILD_MS);
    if (done) throw new Error(`${request} failed: ${await closed.then(() => log)}`);
    return value;
  };
  return { ask, stop };
}
