/** Sends the model's commands through the real REST app, to a state machine without a cluster. */

import type { InjectOptions } from "fastify";
import { pino } from "pino";
import { Registry } from "prom-client";
import type { Command, CommandResult, ScopeValues, Void } from "../../../src/sequence/command.js";
import { publicRange } from "../../../src/sequence/definition/ranges.js";
import { findPeriodEntries, isAbsent, type PeriodEntries } from "../../../src/sequence/public/queries.js";
import type { Backend } from "../../../src/server/api/backend.js";
import type { RestApp } from "../../../src/server/api/rest/types.js";
import { buildRestApp } from "../../../src/server/node/rest-app.js";
import { type Api, callWith } from "../../../src/tools/api-calls/calls.js";
import { ScriptedAdministration } from "../../server/api/harness/scripted-administration.js";
import { ScriptedBackend } from "../../server/api/harness/scripted-backend.js";
import { ownSigner } from "../../server/api/harness/signer.js";
import type { NumberingWorld } from "../world.js";
import { numbersIn } from "./observe.js";
import { type Books, type Call, Discrepancy, insist, same } from "./reference/books.js";
import { isDate } from "./reference/calendar.js";
import { lacksCentury, lacksScope, lastDayLike, numberFormat, shownScope } from "./reference/formats.js";
import type { SummaryLine } from "./reference/reader.js";

/** The statuses in docs/api.md. */
const STATUSES: Readonly<Record<string, number>> = {
  VALIDATION_ERROR: 400,
  NOT_FOUND: 404,
  CONFLICT: 409,
  EXHAUSTED: 409,
  PRECONDITION_FAILED: 412,
  IDEMPOTENCY_MISMATCH: 422,
  NOT_EXECUTED: 503,
  OUTCOME_UNKNOWN: 504,
};

/** The settings whose REST names aren't their own in snake case. */
const SETTING_NAMES: Readonly<Record<string, string>> = { template: "format_template", padding: "padding_length" };

export interface Request {
  /** The equivalent command, which the reference checks the response against. */
  readonly command: Command;
  readonly url: string;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly method?: "DELETE";
  readonly headers?: Readonly<Record<string, string>>;
}

/** The request for a command; undefined if REST can't express it, as with a key for a reservation. */
export function toRequest(command: Command, books: Books, allowsOverlap: boolean): Request | undefined {
  const post = (url: string, fields: Request["fields"], headers = {}) => ({ command, url, fields, headers });
  switch (command.kind) {
    case "draw": {
      const { prefix, count, batch, contiguous, scope, documentDate, documentRef, idempotencyKey } = command;
      const fields = { prefix, ...scopeFields(scope), document_date: documentDate, document_ref: documentRef };
      const headers = idempotencyKey === "" ? {} : { "idempotency-key": idempotencyKey };
      if (batch) return post("/batch", { ...fields, count, contiguous }, headers);
      return contiguous ? undefined : post("/next", fields, headers);
    }
    case "reserve": {
      const { prefix, count, limitMs, late, scope, documentDate, idempotencyKey } = command;
      if (idempotencyKey || limitMs < 1000) return undefined;
      const terms = { ttl_seconds: limitMs / 1000, binding: late ? "late" : "early", document_date: documentDate };
      return post("/reservations", { prefix, count, ...terms, ...scopeFields(scope) });
    }
    case "confirm":
    case "release":
    case "void": {
      const { kind, prefix, counter, fullNumber, messageId } = command;
      if (kind === "release" && command.idempotencyKey) return undefined;
      const more = kind === "confirm" ? { document_ref: command.documentRef } : { reason: command.reason };
      if (kind !== "void" && command.reservation !== "") {
        return post(`/reservations/${prefix}~${command.reservation}/${kind}`, { counter, ...more });
      }
      const number = fullNumber === "" ? counterFields(command, books) : { full_number: fullNumber };
      const request = number && post(`/${kind}`, { prefix, ...number, message_id: messageId, ...more });
      return request && { ...request, command: { ...command, epoch: undefined } };
    }
    case "correctDate": {
      const { prefix, fullNumber, documentDate, reason } = command;
      if (fullNumber === "") return undefined;
      const request = post(`/dates/${prefix}`, { full_number: fullNumber, document_date: documentDate, reason });
      return { ...request, command: { ...command, messageId: "", epoch: undefined } };
    }
    case "takeOver":
      return importRequest(command, books);
    case "configure": {
      const { prefix, expectedVersion, ifAbsent } = command;
      const { zoneTransitions: _, ...change } = command.change;
      if (ifAbsent || Object.values(change).includes("")) return undefined;
      const settings = Object.entries(change).map(([name, value]) => [restName(name), value]);
      const condition = expectedVersion === 0 ? { "if-none-match": "*" } : { "if-match": `"${expectedVersion}"` };
      const fields = {
        ...Object.fromEntries(settings),
        // Unlike a command, a request that turns on `per_tenant` would require tenants by default.
        ...(change.perTenant &&
          !books.sequence(prefix)?.settings.perTenant && { tenant_required: change.tenantRequired ?? false }),
        ranges: change.ranges?.map(publicRange),
        allow_overlap: allowsOverlap,
      };
      return post(`/sequences/${prefix}`, fields, expectedVersion === undefined ? {} : condition);
    }
    case "reset": {
      const { prefix, newValue, reason, force, expectedVersion, period, scope, mayBeIssued } = command;
      const fields = {
        new_value: newValue,
        reason,
        force,
        expected_version: expectedVersion,
        period,
        reset_key: command.resetKey,
      };
      return mayBeIssued ? undefined : post(`/reset/${prefix}`, { ...fields, ...scopeFields(scope) });
    }
    case "closePeriod":
      return post(`/periods/${command.prefix}/close`, {
        period: command.period,
        mode: command.mode,
        reason: "audited",
      });
    case "delete": {
      const { prefix, force, reason } = command;
      return { command, method: "DELETE", url: `/sequences/${prefix}`, fields: { force, reason } };
    }
    case "explain": {
      const { prefix, reason, documentRef, number, gap } = command;
      if (gap !== undefined) {
        const { period, scopeKey, epoch, first, last } = gap;
        return post(`/gaps/${prefix}`, {
          reason,
          period,
          scope_key: scopeKey,
          epoch,
          first_counter: first,
          last_counter: last,
        });
      }
      const use = number && { full_number: number.fullNumber, message_id: `${number.index}-${number.ordinal}` };
      return post(`/audit/${prefix}`, { reason, document_ref: documentRef, ...use });
    }
    case "changeTenant": {
      const { tenant, suspended, reason } = command;
      return post(`/tenants/${tenant}/${suspended ? "suspend" : "resume"}`, { reason });
    }
    default:
      return undefined;
  }
}

/** The import endpoint takes full numbers. The API derives their counters and scopes, and a date if none is given. */
function importRequest(given: Extract<Command, { readonly kind: "takeOver" }>, books: Books): Request | undefined {
  const { prefix, first, count, documentRef, reason, behind } = given;
  const sequence = books.sequenceOrNew(prefix);
  const { settings, version } = sequence;
  const date = given.documentDate || books.today(sequence);
  // The request built here can't announce list ends. A retry of a command from before the life used REST may have some.
  if (given.ends !== undefined) return undefined;
  if (behind !== undefined || !isDate(date) || lacksScope(settings, given.scope)) return undefined;
  const isDateAssumed = given.isDateAssumed || given.documentDate === "";
  const documentDate = isDateAssumed ? lastDayLike(settings, date) : date;
  // The API prefers a date that isn't in the future by the real clock, and would read {YY} as another century.
  if (documentDate > "2025" || lacksCentury(settings, date)) return undefined;
  const scope = shownScope(settings, given.scope);
  const number = {
    full_number: numberFormat(prefix, settings, date, scope)(first),
    count,
    document_ref: documentRef,
    ...(!isDateAssumed && { document_date: date }),
  };
  const command = { ...given, scope, documentDate, isDateAssumed, expectedVersion: version, sharedVersion: undefined };
  return { command, url: `/import/${prefix}`, fields: { reason, numbers: [number] } };
}

/**
 * The fields that identify a number by its counter; undefined if REST can't address the series that way, because the
 * scope has changed since, or because the series has no period and the sequence now has.
 */
function counterFields({ prefix, period, scopeKey, counter }: Omit<Void, "kind" | "reason">, books: Books) {
  const { resetRule, scope } = books.sequenceOrNew(prefix).settings;
  const [field = "", value] = scopeKey.split("=");
  if ((period === "" && resetRule !== "never") || (field || "global") !== scope) return undefined;
  return { counter, period, ...(value !== undefined && { [field]: value }) };
}

function scopeFields({ site, partition, documentType }: ScopeValues) {
  return { site, partition, document_type: documentType };
}

function restName(setting: string): string {
  return SETTING_NAMES[setting] ?? setting.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** A command that the app proposed, and its result. */
export type Proposal = Pick<Call, "command" | "result" | "numbers" | "dated" | "id">;

/** One app serves all lives, because building it takes longer than playing one. */
export class RestDriver {
  #periodEntries: PeriodEntries | undefined;
  #world: NumberingWorld | undefined;
  #proposals: Proposal[] = [];
  #app: Promise<RestApp> | undefined;

  /** @returns what the caller got, after any commands that the app sent by itself */
  async send(world: NumberingWorld, { command, url, fields, method, headers }: Request): Promise<readonly Proposal[]> {
    const given = Object.entries(fields).filter(([, value]) => value !== "" && value !== undefined);
    const { principal, isAdministrator } = command.provenance;
    const { statusCode, body } = await this.#call(world, {
      method: method ?? "POST",
      url: `/api/v1${url}`,
      headers: { ...headers, "x-api-key": `${principal}${isAdministrator ? " administrator" : ""}` },
      ...(method === "DELETE"
        ? { query: Object.fromEntries(given.map(([name, value]) => [name, String(value)])) }
        : { payload: Object.fromEntries(given) }),
    });
    const own = this.#proposals.at(-1)?.command.kind === command.kind ? this.#proposals.pop() : undefined;
    if (statusCode >= 400) {
      same(`status of ${body.code} (${body.detail})`, statusCode, STATUSES[body.code]);
      insist((own?.result.kind ?? "refused") === "refused", `answered ${body.code}, but the command was accepted`);
      const result: CommandResult = { kind: "refused", code: body.code, detail: body.detail, field: "" };
      return [...this.#proposals, { command, result, numbers: [], id: own?.id ?? "rest" }];
    }
    insist(own !== undefined && own.result.kind !== "refused", `answered ${statusCode} without an accepted command`);
    const texts: string[] | undefined =
      body.full_numbers ?? body.numbers?.map((number: typeof body) => number.full_number);
    const shown = texts ?? (own.numbers.length === 1 && body.full_number ? [body.full_number] : undefined);
    if (shown !== undefined) same("numbers in the response", shown.length, own.numbers.length);
    const numbers = own.numbers.map(({ counter, text }, index) => ({ counter, text: shown?.[index] ?? text }));
    return [...this.#proposals, { ...own, command, numbers, dated: body.dated }];
  }

  async summary(world: NumberingWorld, prefix: string): Promise<readonly SummaryLine[]> {
    const { statusCode, body } = await this.#call(world, { url: `/api/v1/summary/${prefix}` });
    insist(statusCode === 200, `the summary failed: ${body.detail}`);
    return body.months;
  }

  /** A period's summary and export. @param entries replaces the node's own search for the period's entries */
  async period(world: NumberingWorld, prefix: string, period: string, entries?: PeriodEntries) {
    this.#periodEntries = entries;
    const lines: string[] = [];
    for (const path of [`summary/${prefix}?period=`, `export/${prefix}?document_period=`]) {
      const { statusCode, body } = await this.#inject(world, { url: `/api/v1/${path}${period}` });
      insist(statusCode === 200, `${path}${period} failed: ${body}`);
      lines.push(...body.split("\n"));
    }
    return lines;
  }

  /** Reads as the command line does. */
  reader(world: NumberingWorld): Api {
    return {
      call: callWith(async ({ path, query }) => {
        const given = Object.entries(query).filter(([, value]) => value !== undefined);
        const { statusCode, body } = await this.#call(world, {
          url: `/api/v1${path}`,
          query: Object.fromEntries(given.map(([name, value]) => [name, String(value)])),
        });
        if (statusCode === 200) return body;
        const failure = new Discrepancy(`GET ${path} failed: ${body.detail}`);
        throw Object.assign(failure, { code: body.code, field: body.errors?.[0]?.field });
      }),
    };
  }

  /** The lines of the export of a month's documents. */
  async *exportMonth(world: NumberingWorld, prefix: string, month: string): AsyncGenerator<string> {
    const { statusCode, body } = await this.#inject(world, {
      url: `/api/v1/export/${prefix}?document_period=${month}`,
    });
    insist(statusCode === 200, `the export of ${month} failed: ${body}`);
    yield* body.split("\n").slice(0, -1);
  }

  async #call(world: NumberingWorld, options: InjectOptions) {
    const response = await this.#inject(world, options);
    return { statusCode: response.statusCode, body: response.json() };
  }

  async #inject(world: NumberingWorld, options: InjectOptions) {
    this.#world = world;
    this.#proposals = [];
    this.#app ??= this.#build();
    return (await this.#app).inject(options);
  }

  #build(): Promise<RestApp> {
    const world = () => this.#world as NumberingWorld;
    const cluster = new ScriptedBackend().cluster();
    const backend: Backend = {
      propose: async (command) => {
        const result = world().apply(command);
        this.#proposals.push({ command, result, numbers: numbersIn(result), id: `${world().index}-0` });
        return result;
      },
      query: async (query, fields) => {
        const answer = await world().query(query, fields);
        if (Object.is(query, findPeriodEntries) && !isAbsent(answer))
          Object.assign(Object(answer), this.#periodEntries);
        return { answer, servedBy: 1, leaderId: 1, appliedIndex: world().index, lag: 0, clusterHealthy: true };
      },
      cluster: () => ({ ...cluster, level: world().level }),
    };
    return buildRestApp({
      backend,
      administration: new ScriptedAdministration(),
      signer: ownSigner(),
      // The API key is just the caller's name and optional role, and it is allowed on every route.
      access: {
        tokens: undefined,
        rateLimitDelay: () => undefined,
        needsCurrentKeys: () => false,
        catchUp: async () => undefined,
        authorise: (key = "reader") => {
          const [principal = "", role] = key.split(" ");
          return { ok: true, principal, ...(role !== undefined && { isAdministrator: true }) };
        },
      },
      limiter: undefined,
      logger: pino({ level: "silent" }),
      metrics: new Registry(),
      version: "model",
      requestDeadlineMs: 60_000,
      keepAliveTimeoutMs: 620_000,
      // The caller gets a 500, which fails the life.
      crash: () => undefined,
    });
  }
}
