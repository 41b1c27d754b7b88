import { type CivilDate, parseCivilDate } from "../../sequence/definition/civil-date.js";
import { type Definition, defaultDefinition, periodOf } from "../../sequence/public/definitions.js";
import {
  draftDefinition,
  readCounterSettings,
  readNumber,
  readTemplate,
  readTypedCounter,
  type TargetSeries,
  type TypedCounter,
  typedCounters,
} from "../../sequence/public/formats.js";
import { toSettingChange } from "../../server/public/api.js";
import type { Api } from "./calls.js";
import { CommandFailure } from "./errors.js";
import { exitCode } from "./exit-code.js";
import { parseDefinition } from "./format-history.js";
import type { Definition as Config } from "./responses.js";
import { readToday } from "./today.js";

// Reads the counters that people type into commands and forms (sequence/format/typed-counter.ts).

export type Settings = Readonly<Record<string, unknown>>;

/** What was typed, with integers for its counters, and a warning for each one that has two readings. */
export interface Resolved<Value> {
  readonly value: Value;
  readonly warnings: readonly string[];
}

/** @throws CommandFailure that names the field */
export function requireCounter(
  field: string,
  definition: Definition,
  text: string,
  target: TargetSeries,
): TypedCounter {
  const read = readTypedCounter(definition, text, target);
  if (!("problem" in read)) return read;
  const remedy = read.period ? `. To use that period's counter, pass --period ${read.period}` : "";
  throw new CommandFailure(exitCode.usage, `${field} ${read.problem}${remedy}`);
}

/**
 * The current period, as the target for these texts. The cluster is only asked for the day if one of them shows a period.
 * @param timeZone default: the cluster's
 */
export async function currentPeriod(client: Api, definition: Definition, texts: readonly string[], timeZone = "") {
  const isValid = !("problem" in readTemplate(definition));
  if (!texts.some((text) => isValid && readNumber(definition, text)?.period)) return "";
  const { day } = await readToday(client, { time_zone: timeZone }).catch((error: unknown) => {
    if (!(error instanceof RangeError)) throw error;
    throw new CommandFailure(exitCode.usage, "time_zone must be the name of an IANA time zone, such as Europe/Berlin");
  });
  return periodOf(parseCivilDate(day) as CivilDate, definition);
}

/**
 * Reads the counters among a change's settings, in the format that the sequence will have afterwards.
 * @param config undefined for a new sequence
 */
export async function resolveSettings(
  client: Api,
  prefix: string,
  config: Config | undefined,
  settings: Settings,
): Promise<Resolved<Settings>> {
  const change = toSettingChange(Object({ ...settings, ranges: undefined }));
  const draft = draftDefinition(config ? parseDefinition(prefix, config) : defaultDefinition(prefix, 0), change);
  const period = await currentPeriod(client, draft, typedCounters(settings), change.timeZone ?? config?.time_zone);
  const read = readCounterSettings(draft, settings, period);
  if ("problem" in read) throw new CommandFailure(exitCode.usage, `${read.field} ${read.problem}`);
  return { value: read.settings, warnings: read.warnings.map(({ warning }) => warning) };
}
