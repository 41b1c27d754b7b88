import type { CommandContext } from "../apply-context.js";
import {
  addSkipPoints,
  carryOver,
  followChange,
  isOutdated,
  owesRestoreSkip,
  pauseNewSequence,
  type ResetCounters,
} from "../bounds/bounds.js";
import type { CommandKind } from "../command-kind.js";
import {
  type Definition,
  type DefinitionChange,
  isSameValue,
  SETTING_NAMES,
  type SettingName,
  settingNeeds,
  valueNeeds,
} from "../definition/definition.js";
import { lettersOf, type NumberFormat, templateOf } from "../definition/definition-template.js";
import { isSameFormat, mayOverlap } from "../definition/overlap-index.js";
import { alphabetRefusal } from "../definition-checks/letters.js";
import { profileRefusal } from "../definition-checks/profiles.js";
import { issuedBelowDistance, rangeInUseRefusal } from "../definition-checks/ranges.js";
import { changeForm, datedYearsOf, type FormChange } from "../definition-checks/uniqueness.js";
import {
  buildSequence,
  changeDefinition,
  initialDefinition,
  tenantCopy,
  versionRefusal,
} from "../definition-checks/validate.js";
import { type Rules, supports } from "../levels.js";
import { isRefused, type Refused, refused } from "../refusal.js";
import { recordUnused, type UnusedNumbers } from "../slots/added-ranges.js";
import { prefixRefusal } from "../state/draw-request.js";
import type { Ledger, Sequence } from "../state/ledger.js";
import type { Provenance } from "../state/provenance.js";
import { NO_FLOOR } from "../state/series.js";
import { identityText } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";
import { localName, tenantOf } from "../tenants.js";

/** Creates a sequence or changes its definition. */
export interface Configure {
  readonly kind: "configure";
  readonly provenance: Provenance;
  readonly prefix: string;
  readonly change: DefinitionChange;
  readonly expectedVersion?: number;
  /** Do nothing if the sequence already exists. */
  readonly ifAbsent: boolean;
  /** The caller accepts that this sequence may produce the same number texts as a sequence that already exists. */
  readonly allowsOverlap?: boolean | undefined;
  /** How many formats had been defined when the API checked for overlaps; absent: it didn't check. */
  readonly formatChanges?: number | undefined;
  /** A new sequence must be a copy of a `perTenant` definition, and never gets the default format. */
  readonly onlyCopy?: boolean | undefined;
  /** A deleted sequence must not be created again. */
  readonly keepsDeleted?: boolean | undefined;
  /** What a change of the reset rule, scope or fiscal year carries over. A dry run reads it. */
  readonly resetCounters?: ResetCounters | undefined;
}

export interface Configured {
  readonly kind: "configured";
  readonly definition: Definition;
  readonly created: boolean;
  /** false: the definition is as it was, and no new version was made. */
  readonly changed?: boolean;
  /** Numbers that became gaps, because the change granted a range that the counter had already passed. */
  readonly unused?: UnusedNumbers;
}

function applyConfigure(state: SequenceState, command: Configure, context: CommandContext): Configured | Refused {
  const { prefix } = command;
  const refusal = prefixRefusal(prefix);
  if (refusal !== undefined) return refusal;
  const current = state.sequence(prefix)?.definition;
  if (current !== undefined && command.ifAbsent) return unchanged(current);
  const unwanted = current === undefined ? creationRefusal(state, command, context) : undefined;
  if (unwanted !== undefined) return unwanted;
  const stale = versionRefusal(prefix, current?.version ?? 0, command.expectedVersion);
  if (stale !== undefined) return stale;
  const next = changeDefinition(
    prefix,
    current,
    knownChange(command.change, context.rules),
    context.time,
    context.rules,
    initialDefinition(state, prefix, context.time),
  );
  if (isRefused(next)) return next;
  const violation = profileRefusal(next, command.change, context);
  if (violation !== undefined) return violation;
  return define(state, command, next, context);
}

/** Rejects creating a sequence if the command's `onlyCopy` or `keepsDeleted` forbids it. */
function creationRefusal(state: SequenceState, command: Configure, { time }: CommandContext): Refused | undefined {
  const { prefix, onlyCopy, keepsDeleted } = command;
  if (onlyCopy === true && tenantCopy(state, prefix, time) === undefined) {
    return refused("NOT_FOUND", "prefix", "notPerTenant", { prefix, name: localName(prefix) });
  }
  const staysDeleted = keepsDeleted === true && state.formerSequence(prefix) !== undefined;
  return staysDeleted ? restartRefusal(prefix) : undefined;
}

export function restartRefusal(prefix: string): Refused {
  return refused("CONFLICT", "restartDeleted", "restartNeedsOption", { prefix });
}

/** Activates a valid definition. */
function define(
  state: SequenceState,
  command: Configure,
  next: Definition,
  context: CommandContext,
): Configured | Refused {
  const { prefix } = command;
  const sequence = state.sequence(prefix);
  const current = sequence?.definition;
  // Each new format is recorded, so that concurrently defined formats can be compared.
  const isNewFormat = current === undefined || !isSameFormat(current, next);
  const conflict = isNewFormat
    ? (raceRefusal(state, next, command.formatChanges) ?? alphabetRefusal(state, next))
    : undefined;
  if (conflict !== undefined) return conflict;
  const before = current ?? initialDefinition(state, prefix, context.time);
  const target = sequence ?? buildSequence(state, next, context);
  if (next !== current) {
    const refusal = sequence && amendAndCarry(state, sequence, next, command, context);
    if (refusal !== undefined) return refusal;
    storeDefinition(state, target, context);
    // After a restore, the series skips its safety distance again if the granted ranges change.
    if (!isSameValue(before.ranges, next.ranges)) addSkipPoints(state, before, next, context);
  }
  if (sequence === undefined) noteCreation(state, target, before, context);
  if (isNewFormat) state.putFormatChange(next);
  if (command.allowsOverlap === true) {
    target.ledger.overlapAllowedIndex = context.index;
    state.putLedger(target);
  }
  const unused = isSameValue(current?.ranges, next.ranges) ? undefined : recordUnused(state, target, context);
  return {
    kind: "configured",
    definition: target.definition,
    created: sequence === undefined,
    changed: next !== current,
    ...(unused && { unused }),
  };
}

/**
 * Rejects a format that may overlap one that was defined concurrently. The API has compared it with all other formats,
 * using a cache that apply must not read. This compares it with the few that were defined after that check.
 */
function raceRefusal(state: SequenceState, format: NumberFormat, checkedAt: number | undefined): Refused | undefined {
  if (checkedAt === undefined) return undefined;
  // If another caller has changed this same sequence in the meantime, reject too. This command only holds the changed
  // settings, so they now combine into a format that the API may not have checked. If `since` is undefined, too many
  // formats were defined to compare them.
  const since = state.formatsSince(checkedAt);
  const isClear = since?.every((other) => other.prefix !== format.prefix && !mayOverlap(format, other));
  return isClear === true ? undefined : refused("NOT_EXECUTED", FORMAT_CHANGES_FIELD, "formatRace");
}

/** When a rejection names this field, the API repeats its overlap check and proposes the command again. */
export const FORMAT_CHANGES_FIELD = "formatChanges";

/** When a rejection names this field, the API reads the counters again and proposes the command again. */
export const RESET_COUNTERS_FIELD = "resetCounters";

function settingsOf(change: DefinitionChange): SettingName[] {
  return SETTING_NAMES.filter((name) => change[name] !== undefined);
}

/**
 * Removes the settings that the cluster's level doesn't have yet. Older members can't decode them, so all must ignore
 * them.
 */
function knownChange(change: DefinitionChange, rules: Rules): DefinitionChange {
  const tooNew = settingsOf(change).filter((name) => !supports(rules, settingNeeds(name)));
  if (tooNew.length === 0) return change;
  return Object.fromEntries(Object.entries(change).filter(([name]) => !tooNew.some((other) => other === name)));
}

/** @param initial the definition that the sequence would have got without the command */
function noteCreation(state: SequenceState, sequence: Sequence, initial: Definition, context: CommandContext): void {
  const { prefix, floor } = sequence.ledger;
  // Lets a later draw from "inv" be rejected as a typo of "INV".
  state.indexLetterCase(prefix);
  pauseNewSequence(state, prefix);
  // A lost tenant may have drawn with the shared definition before it got its own.
  if (tenantOf(prefix) !== "")
    followChange(state, sequence, { before: initial, generation: floor.generation }, context);
}

/** Like `amend`, and carries over the counters that resets have moved (bounds/carry-over.ts). */
function amendAndCarry(
  state: SequenceState,
  sequence: Sequence,
  wanted: Definition,
  { prefix, resetCounters }: Configure,
  context: CommandContext,
): Refused | undefined {
  const before = sequence.definition;
  if (resetCounters && identityText(wanted) !== identityText(before) && isOutdated(resetCounters, sequence)) {
    return refused("NOT_EXECUTED", RESET_COUNTERS_FIELD, "resetRace", { prefix });
  }
  const { floor, carried, lastUse: knownUse } = sequence.ledger;
  const followsLostDraws = owesRestoreSkip(state, prefix, undefined);
  const countsAsUsed = followsLostDraws || knownUse === undefined || knownUse.precedesRedoneChange === true;
  const lastUse = countsAsUsed ? { version: before.version, floor, carried } : knownUse;
  const refusal = amend(state, sequence, wanted);
  if (refusal !== undefined) return refusal;
  // The replaced definition isn't stored under its version yet.
  const versions = (version: number) =>
    version === before.version ? before : state.definitionVersion(prefix, version);
  const counters = resetCounters?.counters ?? [];
  carryOver(state, sequence, { before, lastUse, counters, followsLostDraws, versions });
  followChange(state, sequence, { before, generation: floor.generation }, context);
  return undefined;
}

/**
 * Makes `wanted` the sequence's next definition. Rejects it if it could repeat an issued number, drops the granted
 * range that is in use, or has a maximum below a counter that was issued.
 */
function amend(state: SequenceState, sequence: Sequence, wanted: Definition): Refused | undefined {
  const { ledger, definition } = sequence;
  const versions = (version: number) => state.definitionVersion(wanted.prefix, version);
  // If the fiscal year's start changes, a name such as 2027 may already belong to a series of the old year.
  // `datedYears` is the last year whose new series is named with a suffix instead, as in 2027-FY04.
  const splitsAnew = identityText(wanted) !== identityText(definition);
  const next = splitsAnew ? { ...wanted, datedYears: datedYearsOf(ledger, wanted, versions) } : wanted;
  // A sequence with granted ranges has one series, without a period or scope. If only a restore's safety distance has
  // moved its counter, say from 3 to 23, the new ranges needn't include 23. `issued` is then 3, the highest number
  // known to be issued. Otherwise it is undefined.
  const series = state.series(next.prefix, "", "");
  const issued = next.ranges.length > 0 ? issuedBelowDistance(state, series) : undefined;
  const inUse = issued === undefined ? rangeInUseRefusal(definition, next, series?.current ?? NO_FLOOR) : undefined;
  if (inUse !== undefined) return inUse;
  // `changeForm` rejects a format that could repeat an earlier text, or sets a floor that prevents the repeat.
  const form = changeForm(ledger, definition, next, versions);
  const reached = isRefused(form) ? ledger.highest : highestInUse(state, next, ledger, form);
  const highest =
    issued === undefined || isRefused(form) ? reached : Math.min(reached, Math.max(issued, form.floor.counter));
  if (next.maximum < highest) {
    const { last = highest } = lettersOf(next) ?? {};
    if (last < highest) return refused("CONFLICT", "template", "lettersPassed", { highest, last });
    return refused("CONFLICT", "maximum", "maximumBelowIssued", { maximum: next.maximum, highest });
  }
  if (isRefused(form)) return form;
  ledger.form = form.form;
  ledger.pastForms = form.pastForms;
  ledger.floor = form.floor;
  sequence.definition = next;
  sequence.template = templateOf(next);
  return undefined;
}

/**
 * The lowest value that the definition's maximum may have. Usually that is the highest counter ever drawn. If the
 * sequence has a single counter and that has restarted in a new format, the numbers from before the restart don't
 * count. With several counters they do, since another period or site could still reuse a released one.
 */
function highestInUse(
  state: SequenceState,
  next: Definition,
  ledger: Ledger,
  { form, pastForms, floor }: FormChange,
): number {
  if (next.resetRule !== "never" || next.scope !== "global") return ledger.highest;
  const forms = [form, ...pastForms.filter(({ isSuperseded }) => !isSuperseded)];
  const guard = state.series(next.prefix, "", "")?.guard ?? NO_FLOOR;
  return Math.min(ledger.highest, Math.max(guard, floor.counter, ...forms.map(({ highest }) => highest)));
}

/** Stores the new definition and the ledger, and lists this entry in the sequence's audit trail. */
function storeDefinition(state: SequenceState, sequence: Sequence, context: CommandContext): void {
  sequence.ledger.auditedIndex = context.index;
  state.putDefinition(sequence);
  state.putLedger(sequence);
  state.indexAudit(sequence.definition.prefix, context.index);
}

function unchanged(definition: Definition): Configured {
  return { kind: "configured", definition, created: false, changed: false };
}

const AUDIT_FIELDS = {
  version: "integer",
  change: "settings",
  unused: "ranges",
  epoch: "integer",
  documentDate: "text",
  reason: "text",
} as const;

/** This text is part of hashed audit records, so it must never change. */
const UNUSED_REASON = "the range was added after the counter had passed it";

export const CONFIGURE: CommandKind<Configure, Configured, typeof AUDIT_FIELDS> = {
  result: "configured",
  fieldsNeed: ({ change }) =>
    settingsOf(change).flatMap((name) => [settingNeeds(name), ...valueNeeds(name, change[name] ?? "")]),
  toMessage: ({
    prefix,
    change,
    expectedVersion,
    ifAbsent,
    allowsOverlap,
    formatChanges,
    onlyCopy,
    keepsDeleted,
    resetCounters,
  }) => {
    const { zoneTransitions = [], ranges, ...settings } = change;
    return {
      ...settings,
      zoneTransitions: [...zoneTransitions],
      ranges: ranges && { items: [...ranges] },
      prefix,
      expectedVersion,
      ifAbsent,
      allowsOverlap,
      formatChanges,
      onlyCopy,
      keepsDeleted,
      resetCounters: resetCounters && { ...resetCounters, counters: [...resetCounters.counters] },
    };
  },
  fromMessage: (
    {
      prefix,
      expectedVersion,
      ifAbsent,
      allowsOverlap,
      formatChanges,
      onlyCopy,
      keepsDeleted,
      resetCounters,
      zoneTransitions,
      ...rest
    },
    provenance,
  ) => {
    // Every setting has its field in the message, or this does not compile.
    const settings: { readonly [Name in SettingName]?: (typeof rest)[Name] } = rest;
    const given = Object.entries(settings).filter(([, setting]) => setting !== undefined);
    const zone = settings.timeZone === undefined ? {} : { zoneTransitions };
    const change: DefinitionChange = {
      ...Object.fromEntries(given),
      ...zone,
      ...(rest.ranges && { ranges: rest.ranges.items }),
    };
    return {
      kind: "configure",
      provenance,
      prefix,
      change,
      expectedVersion,
      ifAbsent,
      allowsOverlap,
      formatChanges,
      onlyCopy,
      keepsDeleted,
      resetCounters,
    };
  },
  apply: applyConfigure,
  toRecord: ({ definition, created, changed = true, unused }) => ({
    version: definition.version,
    created,
    unchanged: !changed,
    unused: unused && { ...unused, ranges: [...unused.ranges] },
  }),
  fromRecord: ({ version, created, unchanged, unused }, { prefix }, _place, history) => ({
    kind: "configured",
    definition: history.definitionVersion(prefix, version),
    created,
    changed: !unchanged,
    ...(unused && { unused }),
  }),
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: ({ version, unchanged, unused }, command) => {
      // The audit record has the time zone's name, but not its hundreds of transitions.
      const { zoneTransitions: _, ...change } = command.change;
      const gaps = { unused: unused?.ranges, epoch: unused?.epoch, documentDate: unused?.documentDate };
      return unchanged ? undefined : { version, change, ...gaps, reason: unused && UNUSED_REASON };
    },
  },
};
