import { Type } from "typebox";
import { folioCommand, shellWord } from "../../../lib/shell-word.js";
import { instantText } from "../../../lib/time.js";
import type { FutureDateLimit, Limit, RangeLimit, ValidityLimit } from "../../../sequence/public/advice.js";
import { lastWithDigits, lettersOf, referenceLimit, writeLetters } from "../../../sequence/public/formats.js";
import { type FutureDate, findFutureDate, isAbsent, listUpcomingLimits } from "../../../sequence/public/queries.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { mayRead } from "../endpoint/restricted-keys.js";
import { nullable } from "../schema/responses.js";
import { describeBlockingDate } from "./future-date.js";

/** Naming a number takes a search of the journal, so only this many warnings do. `folio doctor` shows no more. */
const LOOKUPS_MAX = 20;

const warning = Type.Object({
  prefix: Type.String(),
  kind: Type.String({
    description:
      "range: its numbers run out. validity: its last valid day is near or past. future_date: a number with a future date blocks a chronological counter",
  }),
  scope_key: Type.String({
    description: 'The counter, such as site=HQ; "" if the warning is about the whole sequence',
  }),
  remaining: nullable(Type.Integer({ description: "How many numbers are left; null unless kind is range" })),
  last_valid_day: nullable(Type.String({ description: "YYYY-MM-DD; null unless kind is validity" })),
  problem: Type.String(),
  remedy: Type.String({ description: "What to do. Words in capitals stand for values that only you know" }),
});

export const LIST_WARNINGS = defineEndpoint({
  name: "listWarnings",
  route: "GET /warnings",
  access: "reader",
  allowsRestrictedKeys: true,
  tag: "sequences",
  summary: "List the sequences and counters that will stop soon or have stopped, most urgent first",
  request: {},
  response: Type.Object({
    warnings: Type.Array(warning),
    complete: Type.Boolean({ description: "False if there are more warnings, or the node's first check is running" }),
    checked_at: nullable(
      Type.String({
        description: "When the warnings were current; null until the first check has finished (RFC 3339, UTC)",
      }),
    ),
  }),
  example: {
    response: {
      warnings: [
        {
          prefix: "acme:INV",
          kind: "range",
          scope_key: "",
          remaining: 50,
          last_valid_day: null,
          problem: "95 % of its numbers are used, and 50 are left",
          remedy: "raise the maximum: folio config set acme:INV --maximum 99999",
        },
      ],
      complete: true,
      checked_at: "2026-12-18T06:12:31.135Z",
    },
  },
  handler: async (_fields, { backend, caller, readOptions }) => {
    const { answer } = await backend.query(listUpcomingLimits, {}, "linearizable", readOptions);
    const { near, isComplete, time } = answer;
    const lookUp = async ({ definition: { prefix }, scopeKey }: FutureDateLimit) => {
      const { answer: found } = await backend.query(findFutureDate, { prefix, scopeKey }, "local", readOptions);
      return isAbsent(found) ? undefined : found;
    };
    const visible = near.filter(({ definition }) => mayRead(caller, definition.prefix));
    const warnings = visible.map(async (stop, index) =>
      stop.kind === "future_date"
        ? futureDateWarning(stop, index < LOOKUPS_MAX ? await lookUp(stop) : undefined)
        : toWarning(stop),
    );
    return {
      warnings: await Promise.all(warnings),
      complete: isComplete,
      checked_at: time === undefined ? null : instantText(time),
    };
  },
});

function futureDateWarning({ kind, definition: { prefix }, scopeKey, date }: FutureDateLimit, found?: FutureDate) {
  const texts = describeBlockingDate(prefix, { ...found, date });
  return { prefix, kind, scope_key: scopeKey, remaining: null, last_valid_day: null, ...texts };
}

function toWarning(limit: Limit) {
  const isRange = limit.kind === "range";
  return {
    prefix: limit.definition.prefix,
    kind: limit.kind,
    scope_key: isRange ? limit.scopeKey : "",
    remaining: isRange ? limit.left : null,
    last_valid_day: isRange ? null : limit.lastDay,
    problem: isRange ? rangeProblem(limit) : validityProblem(limit),
    remedy: isRange ? rangeRemedy(limit) : validityRemedy(limit),
  };
}

function validityProblem({ lastDay, daysLeft }: ValidityLimit): string {
  if (daysLeft < 0) return `its last valid day was ${lastDay}, so draws for today fail`;
  const when = daysLeft === 0 ? "today" : daysLeft === 1 ? "tomorrow" : `in ${daysLeft} days`;
  return `its last valid day is ${when}, ${lastDay}`;
}

/**
 * The remedy for a sequence whose numbers an authority grants in ranges: it already has `ranges`, or it has a single
 * counter and the profile "granted" (for Chile and Colombia). Returns undefined for any other.
 */
function nextRangeRemedy({ prefix, profile, scope, ranges }: Limit["definition"]): string | undefined {
  if (ranges.length === 0 && (profile !== "granted" || scope !== "global")) return undefined;
  const add = folioCommand("config add-range", [prefix, "FIRST", "LAST"], "--valid-until DATE");
  return `ask for the next range now, and add it: ${add}. ${retireHint(prefix)}`;
}

function validityRemedy({ definition }: ValidityLimit): string {
  const { prefix } = definition;
  const [extend, retire] = [folioCommand("config set", [prefix], "--valid-until DATE"), retireHint(prefix)];
  return nextRangeRemedy(definition) ?? `extend it: ${extend}. ${retire}`;
}

/**
 * Says why a counter will stop. The cause "tooEarly" means that its next granted range isn't valid before `awaitedDay`.
 * "format" means that the numbers which its profile allows run out before its maximum. `laterPeriod` names the
 * counter's period if that is in the future.
 */
function rangeProblem({ cause, awaitedDay, definition, laterPeriod, left, usedShare }: RangeLimit): string {
  if (cause === "tooEarly") {
    const effect =
      left === 0
        ? "so draws for today fail"
        : `and ${left} ${left === 1 ? "number is" : "numbers are"} left until then`;
    return `its next range is only valid from ${awaitedDay}, ${effect}`;
  }
  if (cause === "belowStart")
    return `its counter is below the granted range, which starts at ${definition.start}, so draws fail`;
  const granted = definition.ranges.length > 0 ? "in its valid ranges" : "up to its maximum";
  const limit = cause === "format" ? `that the profile ${definition.profile} allows in this format` : granted;
  const numbers = `the numbers ${limit}${laterPeriod === "" ? "" : ` for ${laterPeriod}`}`;
  if (left === 0) return `all of ${numbers} are used, so draws fail`;
  return `${Math.floor(usedShare * 100 + 1e-9)} % of ${numbers} are used, and ${left} ${left === 1 ? "is" : "are"} left`;
}

function rangeRemedy(limit: RangeLimit): string {
  const { prefix, profile, start, step, maximum } = limit.definition;
  if (limit.cause === "belowStart")
    return `move the counter there: ${reset(limit, limit.definition.start - 1, "new range")}`;
  if (limit.cause === "tooEarly") {
    const add = folioCommand("config add-range", [prefix, "FIRST", "LAST"], "--valid-until DATE");
    const choice = limit.left === 0 ? "wait for that day, or" : "if you need more before that day,";
    return `${choice} add a range below it that is valid now: ${add}`;
  }
  if (limit.cause === "format") {
    const reformat = folioCommand("config set", [prefix], "--template FORMAT");
    return `choose a format with room for more digits: ${reformat}. If the profile allows no more, name a new series in that format, and then restart the counter: ${reset(limit, 0, "new series")}`;
  }
  const nextRange = nextRangeRemedy(limit.definition);
  if (nextRange !== undefined) return nextRange;
  if (profile === "granted") {
    const extend = folioCommand("config set", [prefix], "--maximum LAST --valid-until DATE");
    return `ask for the next range now. If it continues this one, enter it: ${extend}. ${retireHint(prefix)}`;
  }
  // `reach` is where the counter will stand after the skips that a restore or an unfinished import requires.
  const needed = Math.max(maximum, limit.reach);
  const letters = lettersOf(limit.definition);
  if (letters !== undefined && letters.last < Math.max(maximum + step, limit.reach)) {
    // A maximum that the user chose would outlast the change of format.
    const unlimited = maximum === letters.last ? "" : ` --maximum ${Number.MAX_SAFE_INTEGER}`;
    return `its counter ends at ${writeLetters(letters, letters.last)}, so give it more positions: ${folioCommand("config set", [prefix], `--template FORMAT${unlimited}`)}`;
  }
  // A payment reference with check digits has a fixed length, which limits the counter whatever the maximum is.
  const reference = referenceLimit(limit.definition);
  if (reference !== undefined && reference.maximum <= needed) {
    const reformat = folioCommand("config set", [prefix], "--template FORMAT");
    return `a longer counter makes references with ${reference.token} invalid, so start a new series. Change the format's fixed digits, but not its length: ${reformat}. Then restart the counter: ${reset(limit, Math.max(0, start - step), "new series")}`;
  }
  // Suggest one more digit: 9999 becomes 99999.
  const raised = Math.min(
    letters?.last ?? reference?.maximum ?? Number.MAX_SAFE_INTEGER,
    lastWithDigits(String(needed).length + 1),
  );
  return `raise the maximum: ${folioCommand("config set", [prefix], `--maximum ${raised}`)}`;
}

function retireHint(prefix: string): string {
  return `If the sequence is no longer used, deactivate it: ${folioCommand("config set", [prefix], "--no-active")}`;
}

/** The `folio reset` command that sets the limited counter to `value`. */
function reset(
  { definition: { prefix, scope }, scopeKey, laterPeriod }: RangeLimit,
  value: number,
  why: string,
): string {
  const name = scopeKey === "" ? "NAME" : shellWord(scopeKey.slice(scope.length + 1));
  const where = scope === "global" ? "" : `--${scope.replace("_", "-")}=${name} `;
  const when = laterPeriod === "" ? "" : `--period ${laterPeriod} `;
  return folioCommand("reset", [prefix, String(value)], `${where}${when}--reason "${why}"`);
}
