import { isNewIn, type ReleaseNotes } from "../listed-breaks.js";
import type { Observation } from "./observation.js";

// WORDING, IDS and CIRCUMSTANCES list the values that may differ between two builds. Each pattern is matched against
// "CALL: PATH", such as "GET cluster: body.nodes.address", without array indexes. Keep the patterns narrow.

const WORDING = [
  /\.(?:detail|title|message|warnings?|notice|notes|problems?|remedy|errors\.expected)$/,
  // `reason` and `description` are Folio's own wording only in these places. Elsewhere they repeat the caller's input.
  /\.(?:findings|misfits)\.reason$|^folio reconcile .*: rows\.reason$/,
  /\.(?:changes|closed|after_close)\.description$|\/audit: body\.description$|^folio report .*: rows\.description$/,
  /sequence\/validate: body\.summary$/,
];
const IDS = [
  /\.(?:(?:from_)?message_id|request_id|requestId|auditId|batch_id|reset_id|reservation(?:_id)?|cursor)$/,
  /\.(?:cluster_id|link|previous|public_key|signature|seal|keys\.id)$|^folio keys .*: body\.key$/,
  /(?:audit|events|\/Audit|\/Watch)\b.*: body\.next$|\/ExportRecords\b.*: body\.next$/,
];
/** Values that depend on the build, on positions in its Raft log, or on the machine. */
const CIRCUMSTANCES = [
  /\.(?:(?:applied_|commit_|last_|match_)?index|term|(?:newest_)?level|(?:rest_|grpc_)?address|server|bytes|journal\.record)$/,
  /^(?:folio (?:members|backup)|GET (?:cluster|\/health)).*\.version$|^folio backup .*: body\.rows$/,
  /^gRPC \S+\/Health(?:Check)? .*: body\.details\.version$/,
  /\.(?:uptime(?:_seconds)?|sync_ms|processingTimeMs|(?:average|peak)LatencyMs)$/,
];
const IGNORED = [...WORDING, ...IDS, ...CIRCUMSTANCES];
/** Retry delays vary, because rate limits use the monotonic clock, which the test doesn't stop. */
const RETRY_DELAY = /\.(?:retry_delay\.seconds|retry_after_seconds)$/;

const TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/;
/** The reason of a skip names the import's record by its message id, which is a position in the log. */
const ID_IN_REASON = /(?<=^skipped for an import up to .+ in )\d+-\d+/;
/** The idempotency key that the CLI generates if none is given. */
const GENERATED_KEY = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

/**
 * Describes each difference in `after` that could break a program written for `before`. New fields, and new CSV columns
 * at the end, don't count.
 */
export function differences(call: string, before: Observation, after: Observation): string[] {
  // An error's body has nothing in common with a result's.
  if (before.status !== after.status) return [`${call}: status: ${before.status} -> ${after.status}`];
  const { columns = [], ...rest } = before;
  const moved = columns.flatMap((name, at) => {
    const place = after.columns?.indexOf(name) ?? -1;
    return place === at ? [] : [`${call}: column ${name}: ${at + 1} -> ${place === -1 ? "absent" : place + 1}`];
  });
  return [...moved, ...compareFields(`${call}: `, rest, { ...after })];
}

function compareFields(start: string, before: Fields, after: Fields): string[] {
  return Object.keys(before).flatMap((name) => compare(start + name, steady(before[name]), steady(after[name])));
}

/** Removes the warning about CPU waits, which `folio doctor` only prints while other tests keep the machine busy. */
function steady(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return value.filter((item) => typeof item !== "string" || !item.includes("waited for a CPU"));
}

function compare(place: string, before: unknown, after: unknown): string[] {
  if (before === undefined || before === after) return [];
  if (Array.isArray(before) && Array.isArray(after)) {
    if (before.length !== after.length) return [`${place}.length: ${before.length} -> ${after.length}`];
    return before.flatMap((item, at) => compare(`${place}[${at}]`, item, after[at]));
  }
  if (hasFields(before) && hasFields(after)) return compareFields(`${place}.`, before, after);
  return mayDiffer(place.replace(/\[\d+\]/g, ""), before, after) ? [] : [`${place}: ${show(before)} -> ${show(after)}`];
}

/** An ignored value must keep its type and must not become empty. A time must keep its format, and a delay must stay positive. */
function mayDiffer(place: string, before: unknown, after: unknown): boolean {
  const isIgnored = IGNORED.some((pattern) => pattern.test(place));
  if (typeof before === "number" && typeof after === "number") {
    return RETRY_DELAY.test(place) ? before > 0 && after > 0 : isIgnored;
  }
  if (typeof before !== "string" || typeof after !== "string" || before === "" || after === "") return false;
  if (TIME.test(before)) return before.replace(/\d/g, "0") === after.replace(/\d/g, "0");
  if (before.replace(ID_IN_REASON, "0-0") === after.replace(ID_IN_REASON, "0-0")) return true;
  return isIgnored || (place.endsWith(".idempotency_key") && GENERATED_KEY.test(before));
}

type Fields = Readonly<Record<string, unknown>>;

function hasFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function show(value: unknown): string {
  return JSON.stringify(value)?.slice(0, 200) ?? "absent";
}

/** A deliberate change of behaviour. */
export interface Intended {
  /** The whole titles of the calls that differ, such as `GET status/GST`. Each must have the difference. */
  readonly calls: readonly string[];
  /** Matches what follows the title, such as `body.remaining: null -> 9999`. */
  readonly difference: RegExp;
  /** Words of CHANGELOG.md or docs/reference/versions.md that explain the change. */
  readonly explanation: string;
}

function excuses(call: string, difference: RegExp, found: string): boolean {
  const start = `${call}: `;
  return found.startsWith(start) && difference.test(found.slice(start.length));
}

export function unlisted(found: readonly string[], intended: readonly Intended[]): string[] {
  return found.filter(
    (one) => !intended.some(({ calls, difference }) => calls.some((call) => excuses(call, difference, one))),
  );
}

/**
 * Lists the reasons to fail the test: differences that aren't intended, intended ones that didn't occur, and intended
 * ones that the release notes don't explain.
 */
export function objections(found: readonly string[], intended: readonly Intended[], notes: ReleaseNotes): string[] {
  return [
    ...unlisted(found, intended),
    ...intended.flatMap(({ calls, difference }) =>
      calls
        .filter((call) => !found.some((one) => excuses(call, difference, one)))
        .map((call) => `listed, but didn't occur: ${call}: ${difference}`),
    ),
    ...intended
      .filter((one) => !isNewIn(notes, one.explanation))
      .map((one) => `not new in CHANGELOG.md or docs/reference/versions.md: ${one.explanation}`),
  ];
}
