import {
  defaultDefinition,
  hasSampleSettings,
  type ScopeValues,
  SITES_SEQUENCE,
} from "../../sequence/public/definitions.js";
import { isAbsent, readDefinition, readStatus, type Status } from "../../sequence/public/queries.js";
import { type CommandResult, type Provenance, RESERVED_MS_MAX } from "../../sequence/public/requests.js";
import type { Backend, QueryResult } from "../api/backend.js";
import { noticeOr, trackCommits } from "../api/endpoint/after-commit.js";
import { expectResult } from "../api/endpoint/results.js";
import { KEY_HEADER } from "../api/rest/request-context.js";
import { Problem } from "../api/schema/problem.js";
import { noSitesSequence } from "../api/schema/sites.js";

/**
 * The invoice type for bills that may never be sent. Their numbers are reserved instead of drawn, so they can expire.
 */
const SUPPRESSED = "suppressed";

export interface SiteDraw {
  readonly prefix: string;
  readonly scope: ScopeValues;
  readonly count: number;
  readonly idempotencyKey: string;
}

export interface SiteNumbersDrawn {
  readonly counters: readonly number[];
  /** At least one of the numbers was released earlier and is being reused. */
  readonly gapFilled: boolean;
  /** An earlier call with the same idempotency key drew the numbers. */
  readonly replayed: boolean;
  readonly counter: number;
}

/** Draws and resets for the multi-site routes, with the same commands as any other route. */
export class SiteNumbers {
  readonly #backend: Backend;
  /** Whether the sites' shared sequence is known to exist. */
  #exists = false;

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  async draw(request: SiteDraw, provenance: Provenance): Promise<SiteNumbersDrawn> {
    const { prefix, scope } = request;
    if (prefix === SITES_SEQUENCE && !this.#exists) await this.#create(provenance);
    const result = await (scope.documentType === SUPPRESSED
      ? this.#hold(request, provenance)
      : this.#propose(request, provenance, 0));
    const drawn = result.kind === "reserved" ? result : expectResult(result, "drawn", fieldName);
    const { step } = drawn.definition;
    const counters = drawn.ranges.flatMap(({ first, last }) =>
      Array.from({ length: (last - first) / step + 1 }, (_, index) => first + index * step),
    );
    counters.sort((a, b) => a - b);
    // The counter is only informative. If it can't be read, it is at least the highest of these numbers.
    const current = this.status(prefix, scope).then(({ answer }) => answer.currentCounter);
    return {
      counters,
      gapFilled: (drawn.reused?.length ?? 0) > 0,
      replayed: drawn.replayed,
      counter: await noticeOr(counters.at(-1) ?? 0, current),
    };
  }

  /** Gets numbers for a suppressed bill: reserves them for `suppressed_seconds`, or draws them if that is 0. */
  async #hold(request: SiteDraw, provenance: Provenance): Promise<CommandResult> {
    const heldMs = await this.#heldMs(request.prefix);
    const result = await this.#propose(request, provenance, heldMs);
    const isMismatch = result.kind === "refused" && result.code === "IDEMPOTENCY_MISMATCH";
    if (!isMismatch) return result;
    // If `suppressed_seconds` changed from or to 0 since the first attempt, that attempt was a draw instead of a
    // reservation, or the reverse. Retry as the other command. The first attempt's time limit is unknown here, but
    // apply ignores it when it matches a retry.
    return this.#propose(request, provenance, heldMs === 0 ? RESERVED_MS_MAX : 0);
  }

  /** @param heldMs 0: draws the numbers; otherwise reserves them */
  #propose({ prefix, scope, count, idempotencyKey }: SiteDraw, provenance: Provenance, heldMs: number) {
    const request = { provenance, prefix, count, scope, documentDate: "" };
    if (heldMs === 0) {
      return this.#backend.propose({
        kind: "draw",
        ...request,
        batch: true,
        contiguous: false,
        documentRef: "",
        idempotencyKey,
      });
    }
    return this.#backend.propose({ kind: "reserve", ...request, limitMs: heldMs, late: false, idempotencyKey });
  }

  /** How long the number of a suppressed bill is reserved. 0: it is drawn instead, and never expires. */
  async #heldMs(prefix: string): Promise<number> {
    const { answer } = await this.#backend.query(readDefinition, { prefix }, "linearizable");
    const { suppressedSeconds } = isAbsent(answer) ? (answer.copy ?? defaultDefinition(prefix, 0)) : answer.definition;
    return suppressedSeconds * 1000;
  }

  /** A sequence that doesn't exist yet is reported as having drawn nothing. */
  async status(prefix: string, scope: ScopeValues): Promise<QueryResult<StatusFigures>> {
    const reading = await this.#backend.query(readStatus, { prefix, scope }, "local");
    if (isAbsent(reading.answer)) return { ...reading, answer: UNUSED };
    return { ...reading, answer: reading.answer };
  }

  /** The status of several series, added up. */
  async totalStatus(prefix: string, series: readonly ScopeValues[]): Promise<StatusFigures> {
    let figures = UNUSED;
    for (const scope of series) {
      const { currentCounter, released, totalGenerated } = (await this.status(prefix, scope)).answer;
      figures = {
        currentCounter: figures.currentCounter + currentCounter,
        released: figures.released + released,
        // This figure covers the whole sequence, so it isn't added up.
        totalGenerated,
      };
    }
    return figures;
  }

  /**
   * The version of the sites' sequence that a drawer may reset; 0 if it doesn't exist.
   * @throws Problem FORBIDDEN if an operator has changed its settings, since it may hold real numbers now
   */
  async sampleVersion(): Promise<number> {
    const { answer } = await this.#backend.query(readDefinition, { prefix: SITES_SEQUENCE }, "linearizable");
    if (isAbsent(answer)) return 0;
    if (hasSampleSettings(answer.definition)) return answer.definition.version;
    const message = `${SITES_SEQUENCE} doesn't have the sample's settings, so resetting it requires an operator's key`;
    throw new Problem("FORBIDDEN", message);
  }

  /** Restarts the counters at their first number. The audit trail is kept. */
  async reset(
    prefix: string,
    series: readonly ScopeValues[],
    provenance: Provenance,
    expectedVersion?: number,
  ): Promise<void> {
    const { answer } = await this.#backend.query(readDefinition, { prefix }, "linearizable");
    if (isAbsent(answer)) return;
    const { start, step } = answer.definition;
    const newValue = Math.max(0, start - step);
    const condition = expectedVersion !== undefined && { expectedVersion };
    const reset = { kind: "reset", provenance, prefix, period: "", newValue, force: true, ...condition } as const;
    await trackCommits(this.#backend, async (backend) => {
      for (const scope of series) {
        const done = await backend.propose({ ...reset, scope, reason: "reset of all sites" });
        expectResult(done, "reset", fieldName);
      }
    });
  }

  /**
   * Creates the sites' shared sequence with reuse of released numbers, as the legacy service's callers expect. It does
   * nothing if the sequence exists, or if it was deleted (the draw then recreates it like any other).
   * @throws Problem NOT_FOUND if it is missing and AUTO_CREATE is off
   */
  async #create(provenance: Provenance): Promise<void> {
    const { answer } = await this.#backend.query(readDefinition, { prefix: SITES_SEQUENCE }, "linearizable");
    if (isAbsent(answer) && answer.needsDefinition === true) throw noSitesSequence();
    if (!isAbsent(answer) || answer.wasDeleted === true) {
      this.#exists = true;
      return;
    }
    const change = { gapPolicy: "reuse" } as const;
    const creation = { kind: "configure", provenance, prefix: SITES_SEQUENCE, change, ifAbsent: true } as const;
    expectResult(await this.#backend.propose(creation), "configured", fieldName);
    this.#exists = true;
  }
}

type StatusFigures = Pick<Status, "currentCounter" | "released" | "totalGenerated">;
const UNUSED: StatusFigures = { currentCounter: 0, released: 0, totalGenerated: 0 };

const NAMES: Readonly<Record<string, string>> = {
  site: "siteId",
  partition: "partitionId",
  documentType: "invoiceType",
  idempotencyKey: KEY_HEADER,
};

/** Translates a field of a command to these routes' name for it. */
export function fieldName(field: string): string {
  return NAMES[field] ?? field;
}
