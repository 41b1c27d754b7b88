/** Judges each command by the manual, and keeps the books. Administration is judged here; numbers in the files beside this one. */
import type { ClosePeriod, Command, Configure, Reset } from "../../../../src/sequence/command.js";
import {
  type Books,
  type Call,
  expectSame,
  findSeries,
  hasHardClose,
  insist,
  MANUAL_LEVEL,
  type Series,
  type Settings,
  startSeries,
  wasAccepted,
} from "./books.js";
import { datesFrom, periodName, scopeName } from "./calendar.js";
import { judgeDraw, judgeReserve } from "./draws.js";
import { judgeImport } from "./imports.js";
import { judgeCorrection, judgeSettlement } from "./settlements.js";

type CallOf<Kind extends Command["kind"]> = Call<Extract<Command, { readonly kind: Kind }>>;

/** These commands must not affect any number, which the later calls and the final reads show. */
const leavesNumbersAlone = () => undefined;

/** A command without a judge doesn't compile. */
const JUDGES: { readonly [Kind in Command["kind"]]: (books: Books, call: CallOf<Kind>) => void } = {
  draw: judgeDraw,
  reserve: judgeReserve,
  confirm: judgeSettlement,
  release: judgeSettlement,
  void: judgeSettlement,
  correctDate: judgeCorrection,
  takeOver: judgeImport,
  configure: judgeConfigure,
  reset: judgeReset,
  delete: judgeDelete,
  closePeriod: judgeClosePeriod,
  seedSettings: judgeSeed,
  explain: (books, call) => wasAccepted(call, { "there is no such sequence": !books.sequence(call.command.prefix) }),
  setClockBack: leavesNumbersAlone,
  changeKey: leavesNumbersAlone,
  noteMember: leavesNumbersAlone,
  noteBackup: leavesNumbersAlone,
};

/** @throws Discrepancy if the result contradicts the manual or the earlier calls */
export function judge(books: Books, call: Call): void {
  const { time, steadyTime, level } = call;
  books.calls.push(call);
  books.firstLevel ??= level;
  Object.assign(books, { time, steadyTime, level });
  (JUDGES[call.command.kind] as (books: Books, call: Call) => void)(books, call);
}

function judgeSeed(books: Books, call: CallOf<"seedSettings">): void {
  const { autoCreate, idempotencyRetentionMs: retentionMs, idempotencyKeysMax: keysMax, timeZone } = call.command;
  if (!wasAccepted(call, { "keys would never be remembered": retentionMs < 1 }) || books.cluster.isSeeded) return;
  books.cluster = { isSeeded: true, autoCreate, retentionMs, keysMax, timeZone: timeZone ?? "UTC" };
}

const SERIES_SETTINGS = ["resetRule", "scope", "fiscalYearStart", "fiscalYearStartDay"] as const;
const FORMAT_SETTINGS = ["template", "padding", "separator", ...SERIES_SETTINGS] as const;

function judgeConfigure(books: Books, call: Call<Configure>): void {
  const { prefix, change, expectedVersion, ifAbsent } = call.command;
  const existing = books.sequence(prefix);
  const sequence = books.sequenceOrNew(prefix);
  const before = sequence.settings;
  const isIgnored = ifAbsent && existing !== undefined;
  const { zoneTransitions: _, ...changed } = change;
  const width = change.template ? { padding: Number(/\{SEQ:(\d+)\}/.exec(change.template)?.[1] ?? 0) } : {};
  const next = { ...before, ...width, ...changed } as Settings;
  const must = {
    "the version differs": expectedVersion !== undefined && expectedVersion !== (existing?.version ?? 0),
    "the maximum is below the start or an issued number": next.maximum < Math.max(next.start, sequence.highest),
    "reused numbers can't be chronological": next.chronological && next.gapPolicy === "reuse",
    "it would never be valid": next.validUntil !== "" && next.validFrom > next.validUntil,
  };
  const may = {
    "the format may be ambiguous or repeat a number": FORMAT_SETTINGS.some((name) => name in change),
    "a profile has further rules": next.profile !== "",
  };
  if (!(isIgnored ? wasAccepted(call, {}) : wasAccepted(call, must, may)) || isIgnored) return;
  const { result } = call;
  insist(result.kind === "configured", "a definition has another kind of result");
  if (existing !== undefined && result.changed) sequence.version++;
  expectSame(call, "version", result.definition.version, sequence.version);
  if (SERIES_SETTINGS.some((name) => next[name] !== before[name])) sequence.isRedefined ||= sequence.highest >= 0;
  sequence.settings = next;
  sequence.largestStep = Math.max(sequence.largestStep, next.step);
  books.sequences.set(prefix, sequence);
}

function judgeReset(books: Books, call: Call<Reset>): void {
  const { command, result } = call;
  const { prefix, newValue, force, expectedVersion } = command;
  const sequence = books.sequenceOrNew(prefix);
  const { settings, isRedefined } = sequence;
  const named = command.period || periodName(books.today(sequence), settings);
  const period = result.kind === "reset" && isRedefined ? result.period : named;
  const scopeKey = scopeName(settings, command.scope);
  const known = findSeries(sequence, period, scopeKey);
  const repeats = newValue < (known?.guard ?? -1);
  const shapeOf = (name: string) => name.replace(/\d/g, "0");
  const must = {
    "there is no such sequence": books.sequence(prefix) === undefined,
    "the version differs": expectedVersion !== undefined && expectedVersion !== sequence.version,
    "the maximum is exceeded": newValue > settings.maximum,
    "the sequence has no such period": shapeOf(named) !== shapeOf(periodName("2020-01-01", settings)),
    "its site, partition or type is missing": scopeKey.endsWith("="),
    "it repeats numbers without force": repeats && !force,
    "it repeats numbers of a hard-closed period": repeats && hasHardClose(sequence, period),
    "a profile forbids repeats": repeats && settings.profile !== "" && command.mayBeIssued !== true,
  };
  const may = {
    "an earlier counter may have issued them": isRedefined,
    "a profile has further rules": settings.profile !== "",
    "it may undo a gap of a hard-closed day": hasHardClose(sequence, period),
  };
  if (!wasAccepted(call, must, may)) return;
  insist(result.kind === "reset" && result.period === period, "another period was reset");
  const isNewEpoch = known !== undefined && result.epoch !== known.epoch;
  insist(isNewEpoch === repeats || (force && isRedefined), `epoch ${result.epoch} after ${known?.epoch}`);
  const series = known === undefined || isNewEpoch ? startSeries(sequence, period, scopeKey, result.epoch) : known;
  sequence.wasForced ||= force && result.epoch > 0;
  if (call.level < 8 && series.slots.size === series.imported.size && !isNewEpoch) noteOldReset(series, newValue);
  series.lowest = Math.min(series.lowest, settings.start, newValue + 1);
  series.current = newValue;
  if (isNewEpoch) series.guard = newValue;
  if (command.mayBeIssued !== true) return;
  series.guard = newValue;
  series.restoredAt = call.level;
  sequence.highest = Math.max(sequence.highest, newValue);
  for (const holding of series.slots.values()) holding.isReusable = false;
}

/** Below level 8, a reset before the first draw missed counters below `start`, and listed too many after a deletion. */
function noteOldReset(series: Series, newValue: number): void {
  const { current, epoch, guard, sequence } = series;
  const { start, step } = sequence.settings;
  const last = Math.min(newValue, start - 1);
  for (let counter = (current ?? start - step) + 1; counter <= last; counter++) series.unlisted.push(counter);
  if (current !== undefined && epoch > 0 && guard < 0) series.lowest = 0;
}

function judgeDelete(books: Books, call: CallOf<"delete">): void {
  const { prefix, force, expectedVersion } = call.command;
  const sequence = books.sequenceOrNew(prefix);
  const must = {
    "there is no such sequence": books.sequence(prefix) === undefined,
    "the version differs": expectedVersion !== undefined && expectedVersion !== sequence.version,
    "it has issued numbers": sequence.highest >= 0 && (!force || sequence.settings.profile !== ""),
    "a period is closed for good": hasHardClose(sequence),
  };
  if (!wasAccepted(call, must)) return;
  sequence.isDeleted = true;
  sequence.stillReplays = call.level >= 7;
}

function judgeClosePeriod(books: Books, call: Call<ClosePeriod>): void {
  const { command, result } = call;
  const sequence = books.sequenceOrNew(command.prefix);
  const must = { "there is no such sequence": books.sequence(command.prefix) === undefined };
  if (
    !wasAccepted(call, must, { "the period may be closed for good": command.mode === "open" && hasHardClose(sequence) })
  )
    return;
  insist(result.kind === "periodClosed", "a closing has another kind of result");
  const hardUntil = call.level < MANUAL_LEVEL ? result.lastDay : books.today(sequence);
  for (const date of datesFrom(result.firstDay, result.lastDay)) {
    if (sequence.closedDays.get(date) === "hard") insist(command.mode !== "open", `${date} was reopened`);
    else if (command.mode === "open") sequence.closedDays.delete(date);
    else sequence.closedDays.set(date, command.mode === "hard" && date <= hardUntil ? "hard" : "soft");
  }
}
