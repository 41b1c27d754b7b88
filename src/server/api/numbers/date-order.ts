import { invariant } from "../../../lib/assert.js";
import { daysFromCivil } from "../../../sequence/definition/civil-date.js";
import { dateOf, dayText, periodOf, scopeKeyOf } from "../../../sequence/public/definitions.js";
import { isAbsent, readDefinition } from "../../../sequence/public/queries.js";
import type { Draw } from "../../../sequence/public/requests.js";
import type { EndpointContext } from "../endpoint/context.js";
import { invalidField, Problem } from "../schema/problem.js";
import { normalized } from "./resolve-number.js";

/** Where a document of a list gets its number. */
interface Place {
  readonly position: number;
  readonly series: string;
  /** In days since 1970-01-01. */
  readonly day: number;
}

/**
 * Keeps the dates of a list in order. A chronological series rejects every date before that of its last number. So if
 * 2 May overtook 1 May in a failover, or went ahead although 1 May was rejected, 1 May could never be numbered.
 */
export class DateOrder {
  /** Empty if the order doesn't matter. */
  readonly #places: readonly Place[];
  /** The first rejected document of each series. */
  readonly #rejected = new Map<string, Place>();

  private constructor(places: readonly Place[]) {
    this.#places = places;
  }

  /** @throws Problem VALIDATION_ERROR if the sequence is chronological, and the list's dates go back within a series */
  static async of(prefix: string, draws: readonly Draw[], context: EndpointContext): Promise<DateOrder> {
    if (draws.every(({ documentDate }) => documentDate === draws[0]?.documentDate)) return new DateOrder([]);
    const { backend, writeOptions } = context;
    const { answer } = await backend.query(readDefinition, { prefix }, "linearizable", writeOptions);
    const definition = isAbsent(answer) ? answer.copy : answer.definition;
    if (!definition?.chronological) return new DateOrder([]);
    const now = Date.now() + backend.cluster().timeAheadMs;
    const latest = new Map<string, Place>();
    const places = draws.map(({ documentDate, scope }, position) => {
      const field = `documents.${position}.document_date`;
      const date = dateOf(definition, documentDate, now);
      invariant(date !== undefined, "a list's dates must have been validated");
      const { site, partition, documentType } = scope;
      const values = {
        site: normalized(site),
        partition: normalized(partition),
        documentType: normalized(documentType),
      };
      const series = `${periodOf(date, definition)} ${scopeKeyOf(definition.scope, values)}`;
      const place = { position, series, day: daysFromCivil(date) };
      const before = latest.get(series);
      if (before !== undefined && place.day < before.day) {
        const earliest = `${dayText(before.day)} or later, the date of documents.${before.position}`;
        throw invalidField(field, `${earliest}: ${prefix} is chronological, so sort the list by date`);
      }
      latest.set(series, place);
      return place;
    });
    return new DateOrder(places);
  }

  /** Shortens the slice from `start` to `end`, so that it has only one date of each series. @returns its new end */
  endOfSlice(start: number, end: number): number {
    const days = new Map<string, number>();
    for (const { position, series, day } of this.#places.slice(start, end)) {
      if ((days.get(series) ?? day) !== day) return position;
      days.set(series, day);
    }
    return end;
  }

  noteRejected(position: number): void {
    const place = this.#places[position];
    if (place !== undefined && !this.#rejected.has(place.series)) this.#rejected.set(place.series, place);
  }

  /** Why the document must not be proposed; undefined if it may be. */
  obstacle(position: number): Problem | undefined {
    const place = this.#places[position];
    const rejected = place && this.#rejected.get(place.series);
    if (rejected === undefined || rejected.day === place?.day) return undefined;
    return new Problem(
      "CONFLICT",
      `held back, because documents/${rejected.position} has an earlier date and was rejected. ` +
        "This document wasn't tried, and may already have a number, so keep it in the list",
    );
  }
}
