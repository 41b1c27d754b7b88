import { EMPTY_SCOPE } from "../../sequence/definition/template/template.js";
import { numberRenderer } from "../../sequence/format/render.js";
import type { FoundNumber } from "../../sequence/query.js";
import type { NumberRange } from "../../sequence/state/series.js";
import { scopeValuesOf } from "../../sequence/state/series-identity.js";
import { type ExportedRecord, rangesOf, type SeriesName, seriesNameOf } from "../audit/by-document-date.js";
import { instantText } from "../endpoint/number-formatter.js";
import { LISTED_MAX, type PeriodRecords } from "./report-records.js";
import type { PeriodReport } from "./report-schema.js";
import { countOf, countsOf, type PeriodRange, type PeriodSeries, seriesOfPeriod } from "./report-series.js";

type FindNumber = (series: SeriesName, counter: number) => Promise<FoundNumber | undefined>;

/** Concurrent lookups decode each log entry once between them, and this few don't hold up draws. */
const LOOKUPS_AT_ONCE = 25;

const VERBS: Readonly<Record<string, string>> = { takenOver: "imported" };
const MODES: Readonly<Record<string, string>> = { soft: "closed", hard: "closed permanently", open: "reopened" };

/** Turns counters and records into the lists of a report. Most records name counters only, so the full numbers are looked up. */
export class ReportLists {
  readonly #records: PeriodRecords;
  readonly #find: FindNumber;
  #omitted: number;

  constructor(records: PeriodRecords, find: FindNumber) {
    this.#records = records;
    this.#find = find;
    this.#omitted = records.omitted;
  }

  /** @param now ms since the epoch */
  async write(now: number) {
    const { changes, closed, afterClose, mode } = this.#records;
    const all = [...seriesOfPeriod(this.#records, now)];
    const inState = (...states: readonly PeriodRange["state"][]) =>
      this.#list(
        all.flatMap((series) =>
          series.ranges.flatMap((range) => (states.includes(range.state) ? { series, range } : [])),
        ),
        ({ series, range }) => this.#gap(series, range),
      );
    const foreign = all.flatMap((series) => series.foreign.map((range) => ({ series, range })));
    const lists = {
      series: await this.#list(all, (series) => this.#series(series)),
      gaps: await inState("void", "released", "skipped"),
      open: await inState("reserved"),
      other_periods: await this.#list(foreign, async ({ series, range }) => {
        return { ...(await this.#range(series, range)), count: countOf(range), dated: range.group };
      }),
      changes: await this.#list(changes, (record) => this.#change(record)),
      closed: closed === undefined ? null : await this.#change(closed),
      after_close: await this.#list(afterClose, (record) => this.#change(record)),
    };
    return { ...countsOf(all.flatMap(({ ranges }) => ranges)), ...lists, mode, omitted: this.#omitted };
  }

  async #list<Item, Entry>(items: readonly Item[], write: (item: Item) => Promise<Entry>): Promise<Entry[]> {
    const entries: Entry[] = [];
    const listed = items.slice(0, LISTED_MAX);
    for (let place = 0; place < listed.length; place += LOOKUPS_AT_ONCE) {
      entries.push(...(await Promise.all(listed.slice(place, place + LOOKUPS_AT_ONCE).map(write))));
    }
    this.#omitted += items.length - entries.length;
    return entries;
  }

  async #text(series: SeriesName, counter: number): Promise<string> {
    return (await this.#find(series, counter))?.fullNumber ?? String(counter);
  }

  /** @param render texts that need no lookup */
  async #range(series: SeriesName, { first, last }: NumberRange, render?: (counter: number) => string | undefined) {
    const firstText = render?.(first) ?? (await this.#text(series, first));
    return {
      period: series.period,
      scope_key: series.scopeKey,
      first_counter: first,
      last_counter: last,
      first_full_number: firstText,
      last_full_number: last === first ? firstText : (render?.(last) ?? (await this.#text(series, last))),
    };
  }

  async #series(series: PeriodSeries): Promise<PeriodReport["series"][number]> {
    const { previous, next, ranges } = series;
    return {
      ...(await this.#range(series, series)),
      ...countsOf(ranges),
      previous_full_number: previous === undefined ? null : await this.#text(series, previous),
      next_full_number: next === undefined ? null : await this.#text(series, next),
    };
  }

  async #gap(series: PeriodSeries, range: PeriodRange): Promise<PeriodReport["gaps"][number]> {
    const { state, cause = {}, freeAt } = range;
    const found = await this.#find(series, range.first);
    const life = found === undefined ? [] : [found.draw, ...found.changes];
    const known = (counter: number) => (counter === range.first ? found?.fullNumber : undefined);
    const expiresAt = freeAt === undefined ? null : instantText(freeAt);
    return {
      ...(await this.#range(series, range, state === "skipped" ? await this.#renderer(series) : known)),
      ...causeOf(cause),
      ...(state === "released" && expiresAt !== null ? { time: expiresAt, reason: "the reservation expired" } : {}),
      count: countOf(range),
      state,
      document_ref: life.findLast(({ documentRef }) => documentRef)?.documentRef ?? "",
      expires_at: expiresAt,
    };
  }

  /** Skipped numbers are written like their neighbours, if one pattern fits both ends of the series. */
  async #renderer(series: PeriodSeries): Promise<(counter: number) => string> {
    const { definition } = this.#records;
    const first = await this.#find(series, series.first);
    if (first === undefined) return String;
    const render = numberRenderer(
      definition,
      first.date,
      scopeValuesOf(definition.scope, series.scopeKey) ?? EMPTY_SCOPE,
    );
    const last = await this.#text(series, series.last);
    return render(series.first) === first.fullNumber && render(series.last) === last ? render : String;
  }

  async #change(record: ExportedRecord): Promise<PeriodReport["changes"][number]> {
    return { ...causeOf(record), kind: String(record["kind"]), description: await this.#describe(record) };
  }

  async #describe(record: ExportedRecord): Promise<string> {
    const { kind, period, mode, document_ref: document } = record;
    const forDocument = document === undefined ? "" : ` for ${document}`;
    if (kind === "periodClosed") return `${period} ${MODES[String(mode)]}`;
    if (kind === "deleted") return "sequence deleted: its numbers can be issued twice";
    if (kind === "explained") return `explanation${forDocument}`;
    if (kind === "configured") return describeSettings(record);
    if (kind === "reset") return describeReset(record);
    const ranges = rangesOf(record["ranges"], 1);
    const ends = { first: ranges.at(0)?.first ?? 0, last: ranges.at(-1)?.last ?? 0 };
    const { first_full_number: first, last_full_number: last } = await this.#range(seriesNameOf(record), ends);
    const again = record["reused"] === undefined ? "" : " again";
    return `${first === last ? first : `${first} to ${last}`} ${VERBS[String(kind)] ?? kind}${again}${forDocument}`;
  }
}

function describeSettings({ version, change }: ExportedRecord): string {
  if (version === 1) return "sequence created";
  const settings = Object.entries(Object(change)).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  return `settings changed: ${settings.join(", ")}`;
}

function describeReset({ old_value: from, new_value: to, force, scope_key: scope }: ExportedRecord): string {
  const moved = `counter${scope === undefined ? "" : ` of ${scope}`} moved from ${from} to ${to}`;
  return force === true && Number(to) < Number(from) ? `${moved} by force: numbers can be issued twice` : moved;
}

function causeOf(record: ExportedRecord) {
  const text = (name: string) => String(record[name] ?? "");
  return {
    record: Number(record["record"]),
    time: text("time"),
    principal: text("principal"),
    generated_by: text("generated_by"),
    reason: text("reason"),
  };
}
