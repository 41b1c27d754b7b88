import { FolioError } from "../../../client/error.js";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { mapCounters, plainCounter, typedCounters } from "../../../sequence/public/formats.js";
import { unless } from "../../api-calls/errors.js";
import { exitCode, exitCodeOf } from "../../api-calls/exit-code.js";
import { readConfig } from "../../api-calls/format-history.js";
import { type Resolved, resolveSettings, type Settings } from "../../api-calls/typed-counters.js";
import { connect } from "./connection.js";
import type { ManyOptions } from "./many-sequences.js";
import { counter } from "./option-values.js";
import { requireConsent } from "./prompt.js";

export const COUNTER_HELP = "an integer, the counter's text such as AC698, or a full number";

/** Parses an option as far as that is possible without the sequence's format. */
export function counterOrText(text: string): string {
  return /^(?:-\d+)?$/.test(text) ? String(counter(text)) : text;
}

interface Typed<Value> {
  /** The value, if all of its counters are plain digits. */
  readonly plain: Value | undefined;
  /** Reads the counters in the sequence's format. */
  resolve(): Promise<Resolved<Value>>;
  /** Replaces the usual question. */
  confirm?(value: Value, isAmbiguous: boolean): Promise<void>;
}

/** The exit codes of the rejections that a misread counter can cause. */
const REJECTIONS: readonly number[] = [exitCode.usage, exitCode.notFound, exitCode.conflict];

/** Runs a command with the counters that the user typed. Digits with two readings must be confirmed first. */
export async function withTyped<Value>(
  { plain, resolve, confirm }: Typed<Value>,
  options: ManyOptions,
  run: (value: Value) => Promise<void>,
): Promise<void> {
  const { value, warnings } = await resolve().catch((error: unknown) => {
    // Digits need no format, and the command itself reports a missing sequence or permission more exactly.
    const isLeftToCommand = !(error instanceof FolioError) || isRejection(error) || error.code === "FORBIDDEN";
    if (plain === undefined || !isLeftToCommand) throw error;
    return { value: plain, warnings: [] };
  });
  writeWarnings(warnings);
  if (confirm !== undefined) await confirm(value, warnings.length > 0);
  else if (warnings.length > 0) await confirmReading(options);
  return run(value);
}

function isRejection({ code }: FolioError): boolean {
  return REJECTIONS.includes(exitCodeOf(code));
}

/** Like `withTyped`, for the counters among a sequence's settings. */
export function withTypedSettings(
  prefix: string,
  settings: Settings,
  options: ManyOptions,
  run: (settings: Settings) => Promise<void>,
): Promise<void> {
  const texts = typedCounters(settings);
  if (texts.length === 0) return run(settings);
  const client = connect(options);
  const plain = texts.every((text) => plainCounter(text) !== undefined) ? mapCounters(settings, Number) : undefined;
  const resolve = async () =>
    resolveSettings(client, prefix, await unless(["NOT_FOUND"], readConfig(client, prefix)), settings);
  return withTyped({ plain, resolve }, options, run);
}

/** Whether a risky change still has to be confirmed. */
export function needsConsent({ yes, dryRun }: ManyOptions): boolean {
  return !yes && !dryRun;
}

/** Follows a warning about digits with two readings. @throws CommandFailure if declined */
export async function confirmReading(options: ManyOptions): Promise<void> {
  if (needsConsent(options)) await requireConsent("Continue with the first reading?");
}

export function writeWarnings(warnings: readonly string[]): void {
  for (const warning of warnings) process.stderr.write(`Warning: ${escapeInvisible(warning)}\n`);
}
