import { lettersOf, writeLetters } from "../../sequence/public/formats.js";
import type { Api } from "./calls.js";
import type { AuditEntry, Definition } from "./responses.js";

/** A counter's text, such as 0150 for 336; undefined if the format has no letters. */
export function letterText({ prefix, format_template: template }: Definition, counter: number): string | undefined {
  const letters = lettersOf({ prefix, template });
  return letters && writeLetters(letters, counter);
}

/** A counter for people to read: "336 (0150)", or only the integer if it has no text. */
export function counterLabel(config: Definition, counter: number): string {
  const text = letterText(config, counter);
  return text === undefined || text === `#${counter}` ? String(counter) : `${counter} (${text})`;
}

/** How far back a reset's definition is searched. */
const VERSIONS_MAX = 20;

/** Labels the counters of each reset in the format of its time. It keeps only its integers if that can't be read. */
export async function withCounterLabels(client: Api, records: readonly AuditEntry[]): Promise<AuditEntry[]> {
  const known = new Map<string, Definition | undefined>();
  const read = async (prefix: string, version?: number) => {
    const key = `${prefix} ${version}`;
    if (!known.has(key)) known.set(key, await client.call("getDefinition", { prefix, version }).catch(() => undefined));
    return known.get(key);
  };
  const definitionAt = async ({ prefix, time }: AuditEntry) => {
    let config = await read(prefix);
    for (let searched = 1; config !== undefined && Date.parse(config.updated_at) > Date.parse(time); searched++) {
      config = searched < VERSIONS_MAX ? await read(prefix, config.version - 1) : undefined;
    }
    return config;
  };
  const labelled: AuditEntry[] = [];
  for (const record of records) {
    const { kind, old_value: from = 0, new_value: to = 0 } = record;
    const config = kind === "reset" ? await definitionAt(record) : undefined;
    const labels = config && { oldLabel: counterLabel(config, from), newLabel: counterLabel(config, to) };
    labelled.push({ ...record, ...labels });
  }
  return labelled;
}
