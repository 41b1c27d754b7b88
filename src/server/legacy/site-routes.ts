import type { FastifyReply, FastifyRequest } from "fastify";
import type { Logger } from "pino";
import { type TProperties, Type } from "typebox";
import { defaultDefinition, SITES_SEQUENCE } from "../../sequence/public/definitions.js";
import {
  findCounter,
  type Gap,
  type GapCursor,
  isAbsent,
  listGaps,
  listRecords,
  readDefinition,
  validateSeries,
} from "../../sequence/public/queries.js";
import type { AuditRecord } from "../../sequence/public/reports.js";
import { mayActAs } from "../api/auth/roles.js";
import type { Backend, ProposeOptions } from "../api/backend.js";
import { trackCommits } from "../api/endpoint/after-commit.js";
import { confirmAfter } from "../api/endpoint/still-admitted.js";
import { readDeadline, readIdempotencyKey, readOptionsFor, requestCaller } from "../api/rest/request-context.js";
import type { RestApp } from "../api/rest/types.js";
import { tolerantValidator, withoutBody } from "../api/rest/validator.js";
import { provenance } from "../api/schema/caller.js";
import { toProblem } from "../api/schema/problem.js";
import { withPurpose } from "../api/schema/purpose.js";
import { idempotencyHeaders } from "../api/schema/requests.js";
import { utcMillis } from "../api/schema/sites.js";
import { ignoredFieldLog } from "../api/schema/unknown-fields.js";
import { drawExample, releaseExample } from "./site-examples.js";
import { SiteNumbers } from "./site-numbers.js";
import { releaseForSite } from "./site-release.js";
import { attempt, send, sendOlderError } from "./site-replies.js";
import {
  type ServingNode,
  SITE_AUDIT_KINDS,
  STRATEGY,
  toSiteRecords,
  utcSeconds,
  withScopeOfDraw,
  withSites,
} from "./site-responses.js";
import {
  auditFields,
  countField,
  type DrawFields,
  described,
  drawFields,
  emptyBody,
  GET_COUNT_MAX,
  numberAuditFields,
  open,
  postFields,
  releaseFields,
  seriesSelectorFields,
} from "./site-schemas.js";
import { type FoundSeries, findEverySeries, findSeries, type SeriesSelector } from "./site-series.js";
import { SiteCalls, SiteStatistics, statsResponse } from "./site-statistics.js";

const GAPS_MAX = 10_000;
const GAP_RANGES_MAX = 1000;

const STATS_TEXTS = {
  summary: "Get draw statistics by site and partition",
  details:
    "`totalGenerated` counts calls, not numbers, since the last forced reset. Selecting a counter only affects " +
    "`currentCounter`, the current gaps and the figures derived from them. Latencies are this node's, for all " +
    "sequences.",
};
const HEALTH_TEXTS = {
  summary: "Check the health of this node and the cluster",
  details: "Returns 200 even if `status` is DOWN. UP doesn't mean that the sequence is active or has numbers left.",
};
const RESET_DETAILS =
  "The current period's numbers are then issued again, beginning at the sequence's start, or at its step if " +
  "that is higher.";

interface SiteOptions {
  readonly backend: Backend;
  /** Drawers may reset the sites' default sequence while it has the sample's settings, but no other. */
  readonly isDemo: boolean;
  readonly logger: Pick<Logger, "info">;
}

/**
 * /sequence/…: the routes of an older multi-site service. They are plain fastify routes rather than ones built with
 * `defineEndpoint`, because that service had its own error formats and ignored unknown fields.
 */
export async function siteRoutes(app: RestApp, options: SiteOptions): Promise<void> {
  await app.register(
    (scope, _options, done) => {
      const typed = scope as unknown as RestApp;
      typed.setValidatorCompiler(tolerantValidator(ignoredFieldLog(options.logger)));
      // Other errors get the usual problem document.
      typed.setErrorHandler((error, request, reply) => {
        const problem = toProblem(error);
        if (problem.code !== "VALIDATION_ERROR") throw error;
        return sendOlderError(problem, request, reply);
      });
      new SiteRoutes(options).add(typed);
      done();
    },
    { prefix: "/sequence" },
  );
}

class SiteRoutes {
  readonly #backend: Backend;
  readonly #isDemo: boolean;
  readonly #numbers: SiteNumbers;
  readonly #statistics = new Map<string, SiteStatistics>();
  readonly #calls = new SiteCalls();

  constructor({ backend, isDemo }: SiteOptions) {
    this.#backend = backend;
    this.#isDemo = isDemo;
    this.#numbers = new SiteNumbers(backend);
  }

  add(app: RestApp): void {
    this.#addChanges(app);
    this.#addReset(app);
    this.#addReads(app);
  }

  #addReads(app: RestApp): void {
    const config = { access: "reader", defaultPrefix: SITES_SEQUENCE } as const;
    const sendRead = async (reply: FastifyReply, read: Promise<object>) =>
      send(reply, await confirmAfter(read, () => reply.request.confirmAccess()));
    const read = (
      url: string,
      { summary, details }: { readonly summary: string; readonly details?: string },
      fields: TProperties,
      handler: (request: FastifyRequest, readOptions: ProposeOptions) => Promise<object>,
    ) =>
      app.get(
        url,
        { config, schema: { ...described(url, "get", summary, details), querystring: open(fields) } },
        (request, reply) => sendRead(reply, handler(request, readOptionsFor(reply))),
      );
    read("/stats", STATS_TEXTS, seriesSelectorFields, (request, readOptions) =>
      this.#stats(seriesSelector(request), readOptions),
    );
    read("/health", HEALTH_TEXTS, seriesSelectorFields, (request) => this.#health(seriesSelector(request)));
    read(
      "/gaps",
      { summary: "List released numbers, which are reused if gap_policy is reuse" },
      seriesSelectorFields,
      async (request, readOptions) => {
        const gaps = await this.#gaps(seriesSelector(request), readOptions);
        return { gaps, count: gaps.length, nextGap: gaps[0] ?? -1, timestamp: utcMillis(Date.now()) };
      },
    );
    read(
      "/validate",
      { summary: "Check for released numbers (`gaps`) and duplicates" },
      seriesSelectorFields,
      async (request, readOptions) => {
        const selector = seriesSelector(request);
        const [gaps, duplicates] = [
          await this.#gaps(selector, readOptions),
          await this.#duplicates(selector, readOptions),
        ];
        const summary = `${gaps.length || "no"} gaps, ${duplicates.length || "no"} duplicates`;
        return { valid: gaps.length + duplicates.length === 0, gaps, duplicates, summary };
      },
    );
    read(
      "/audit",
      { summary: "List the latest draws, reservations and releases, newest first" },
      auditFields,
      (request, readOptions) => this.#audit(request, readOptions),
    );
    app.get(
      "/audit/:sequenceNumber",
      {
        config,
        schema: {
          ...described("/audit/number", "get", "List the audit records of one number, newest first"),
          params: Type.Object({
            sequenceNumber: withPurpose(
              Type.String({ pattern: "^[0-9]{1,15}$", description: "a number" }),
              "The number whose records to list, in the current period",
            ),
          }),
          querystring: open(numberAuditFields),
        },
      },
      (request, reply) =>
        sendRead(reply, this.#auditNumber(request, Number(request.params.sequenceNumber), readOptionsFor(reply))),
    );
  }

  #addChanges(app: RestApp): void {
    const config = { access: "drawer", defaultPrefix: SITES_SEQUENCE } as const;
    const querystring = open({
      ...drawFields,
      count: withPurpose(countField(GET_COUNT_MAX), "How many numbers to draw; defaults to 1"),
    });
    const headers = idempotencyHeaders;
    app.get(
      "/next",
      {
        config,
        exposeHeadRoute: false,
        schema: { ...described("/next", "get", "Draw numbers for a site"), headers, querystring },
      },
      (request, reply) => this.#next(request.query, request, reply),
    );
    const body = open(postFields, [drawExample]);
    app.post(
      "/next",
      { config, schema: { ...described("/next", "post", "Draw numbers for a site"), headers, body } },
      (request, reply) => this.#next(request.body, request, reply),
    );
    const released = open(releaseFields, [releaseExample]);
    app.post(
      "/release",
      { config, schema: { ...described("/release", "post", "Release a number"), headers, body: released } },
      (request, reply) => this.#release(request.body, request, reply),
    );
  }

  #addReset(app: RestApp): void {
    app.post(
      "/reset",
      {
        config: {
          access: "operator",
          defaultPrefix: SITES_SEQUENCE,
          // In a demo, callers with the drawer role may reset this one sequence too.
          ...(this.#isDemo ? { drawersPrefix: SITES_SEQUENCE } : {}),
        },
        schema: {
          ...described("/reset", "post", "Restart the counters by force, keeping the audit trail", RESET_DETAILS),
          querystring: open(seriesSelectorFields),
          body: emptyBody(seriesSelectorFields),
        },
        preValidation: withoutBody,
      },
      async (request, reply) => {
        const author = provenance({}, requestCaller(request));
        const message = "the counter was restarted; the audit trail is kept";
        const selector = seriesSelector(request);
        const isOperator =
          request.neededRole === "operator" || mayActAs(request.permissions()?.role ?? "reader", "operator");
        const expectedVersion = isOperator ? undefined : await this.#numbers.sampleVersion();
        return attempt(request, reply, {}, async () => {
          const series = await findEverySeries(this.#backend, selector, this.#statisticsFor(selector.prefix));
          await this.#numbers.reset(selector.prefix, series, author, expectedVersion);
          return { success: true, message, timestamp: utcMillis(Date.now()) };
        });
      },
    );
  }

  get #node(): ServingNode {
    const { nodeId } = this.#backend.cluster();
    return { nodeId: `node-${nodeId}`, instanceId: `Folio node ${nodeId}` };
  }

  #next(fields: DrawFields, request: FastifyRequest, reply: FastifyReply): Promise<string> {
    const { siteId, partitionId, invoiceType, count = 1, prefix = SITES_SEQUENCE } = fields;
    const began = performance.now();
    const requestId = fields.requestId ?? `REQ-${Date.now()}-${this.#calls.count % 1000}`;
    const echo = { siteId, partitionId, invoiceType, requestId, ...this.#node, strategy: STRATEGY };
    const scope = { site: siteId, partition: partitionId, documentType: invoiceType };
    return attempt(request, reply, echo, async () => {
      const idempotencyKey = readIdempotencyKey(request) ?? "";
      const author = provenance({ correlationId: requestId }, requestCaller(request));
      const drawn = await this.#numbers.draw({ prefix, scope, count, idempotencyKey }, author);
      const processingTimeMs = Math.round(performance.now() - began);
      this.#calls.add(processingTimeMs);
      if (drawn.replayed) reply.header("idempotency-replayed", "true");
      return {
        sequenceNumbers: drawn.counters,
        firstSequenceNumber: drawn.counters[0],
        sequenceCount: drawn.counters.length,
        success: true,
        gapFilled: drawn.gapFilled,
        replayed: drawn.replayed,
        globalCounter: drawn.counter,
        timestamp: utcSeconds(Date.now()),
        ...echo,
        processingTimeMs,
      };
    });
  }

  #release(
    fields: {
      readonly sequenceNumber: number;
      readonly siteId: string;
      readonly partitionId: string;
      readonly invoiceType?: string;
      readonly reason: string;
      readonly prefix?: string;
      readonly requestId?: string;
    },
    request: FastifyRequest,
    reply: FastifyReply,
  ): Promise<string> {
    const { sequenceNumber, siteId, partitionId, invoiceType = "", reason, prefix = SITES_SEQUENCE } = fields;
    const scope = { site: siteId, partition: partitionId, documentType: invoiceType };
    return attempt(request, reply, { sequenceNumber }, async () => {
      const author = provenance({}, requestCaller(request));
      const idempotencyKey = readIdempotencyKey(request) ?? "";
      const released = { prefix, counter: sequenceNumber, scope, reason, idempotencyKey };
      const release = (backend: Backend) => releaseForSite(backend, released, author, readDeadline(request));
      const changed = await trackCommits(this.#backend, release, () => request.confirmAccess());
      if (!changed) reply.header("idempotency-replayed", "true");
      const message = changed
        ? `number ${sequenceNumber} was released: ${reason}`
        : `number ${sequenceNumber} was already released; nothing changed`;
      return { success: true, sequenceNumber, message, replayed: !changed, timestamp: utcMillis(Date.now()) };
    });
  }

  #statisticsFor(prefix: string): SiteStatistics {
    return this.#statistics.get(prefix) ?? new SiteStatistics(this.#backend, prefix);
  }

  #findSeries(selector: SeriesSelector): Promise<FoundSeries> {
    return findSeries(this.#backend, selector, this.#statisticsFor(selector.prefix));
  }

  async #gaps(selector: SeriesSelector, readOptions: ProposeOptions): Promise<readonly number[]> {
    const { prefix } = selector;
    const { scopeKey } = await this.#findSeries(selector);
    const gaps: Gap[] = [];
    let after: GapCursor | undefined;
    // This API has no pages, and a page of the query may end early.
    do {
      const query = { prefix, after, limit: GAP_RANGES_MAX - gaps.length, states: ["released"] } as const;
      const { answer } = await this.#backend.query(listGaps, query, "linearizable", readOptions);
      if (isAbsent(answer)) return [];
      gaps.push(...answer.gaps);
      after = answer.next;
    } while (after !== undefined && gaps.length < GAP_RANGES_MAX);
    const counters: number[] = [];
    for (const { first, last, count, ...gap } of gaps) {
      if (scopeKey !== undefined && scopeKey !== gap.scopeKey) continue;
      const step = count === 1 ? 1 : (last - first) / (count - 1);
      for (let counter = first; counter <= last && counters.length < GAPS_MAX; counter += step) counters.push(counter);
    }
    return counters.sort((a, b) => a - b);
  }

  /** Numbers that were issued twice without a release in between. */
  async #duplicates(selector: SeriesSelector, readOptions: ProposeOptions): Promise<readonly number[]> {
    const { prefix } = selector;
    const { scopeKey } = await this.#findSeries(selector);
    const query = { prefix, after: undefined, limit: 1000, onlyRepeated: true } as const;
    const { answer } = await this.#backend.query(validateSeries, query, "linearizable", readOptions);
    if (isAbsent(answer)) return [];
    const series = answer.series.filter((one) => scopeKey === undefined || scopeKey === one.scopeKey);
    const counters = new Set(series.flatMap(({ repeated }) => repeated.map(({ counter }) => counter)));
    return [...counters].sort((a, b) => a - b);
  }

  async #stats(selector: SeriesSelector, readOptions: ProposeOptions): Promise<object> {
    const { prefix } = selector;
    const statistics = this.#statisticsFor(prefix);
    const answer = await this.#numbers.totalStatus(prefix, (await this.#findSeries(selector)).series);
    // Don't keep statistics for a sequence that has drawn nothing.
    if (answer.totalGenerated > 0) this.#statistics.set(prefix, statistics);
    await statistics.read();
    const gaps = answer.released === 0 ? [] : await this.#gaps(selector, readOptions);
    return statsResponse({
      statistics,
      gaps,
      currentCounter: answer.currentCounter,
      calls: this.#calls,
      view: this.#backend.cluster(),
    });
  }

  async #health(selector: SeriesSelector): Promise<object> {
    const answer = await this.#numbers.totalStatus(selector.prefix, (await this.#findSeries(selector)).series);
    const { ready, healthy: clusterHealthy } = this.#backend.cluster();
    const healthy = ready && clusterHealthy;
    return {
      status: healthy ? "UP" : "DOWN",
      healthy,
      currentCounter: answer.currentCounter,
      totalGenerated: answer.totalGenerated,
      availableGaps: answer.released,
      systemHealthy: ready,
      clusterHealthy,
      timestamp: utcMillis(Date.now()),
    };
  }

  async #audit(request: FastifyRequest, readOptions: ProposeOptions): Promise<object> {
    const { limit = 100 } = request.query as { readonly limit?: number };
    const prefix = requestPrefix(request);
    const filter = { kinds: SITE_AUDIT_KINDS };
    const query = { prefix, newestFirst: true, after: "", limit, filter } as const;
    const { answer } = await this.#backend.query(listRecords, query, "linearizable", readOptions);
    if (isAbsent(answer)) return [];
    const { answer: known } = await this.#backend.query(readDefinition, { prefix }, "local");
    // A deleted sequence keeps its audit trail.
    const definition = isAbsent(known) ? (known.copy ?? defaultDefinition(prefix, 0)) : known.definition;
    const scoped = await withSites(this.#backend, definition, answer.records);
    return scoped.flatMap((record) => toSiteRecords(record, this.#node, definition.step)).slice(0, limit);
  }

  async #auditNumber(request: FastifyRequest, counter: number, readOptions: ProposeOptions): Promise<object> {
    const selector = seriesSelector(request);
    const { prefix } = selector;
    const records: AuditRecord[] = [];
    for (const scope of (await this.#findSeries(selector)).series) {
      const query = { prefix, counter, period: "", scope } as const;
      const { answer } = await this.#backend.query(findCounter, query, "linearizable", readOptions);
      if (isAbsent(answer)) return [];
      for (const { draw, changes } of answer.numbers) {
        records.push(draw, ...changes.map((change) => withScopeOfDraw(draw, change)));
      }
    }
    const ofNumber = records.map((record) => ({ ...record, ranges: [{ first: counter, last: counter }] }));
    // The records of each series are already in order.
    return ofNumber
      .reverse()
      .sort((a, b) => b.time - a.time)
      .flatMap((record) => toSiteRecords(record, this.#node, 1));
  }
}

function requestPrefix({ query }: FastifyRequest): string {
  return (query as { readonly prefix?: string }).prefix ?? SITES_SEQUENCE;
}

function seriesSelector(request: FastifyRequest): SeriesSelector {
  const {
    siteId: site = "",
    partitionId: partition = "",
    invoiceType: documentType = "",
  } = request.query as Partial<DrawFields>;
  return { prefix: requestPrefix(request), scopeValues: { site, partition, documentType } };
}
