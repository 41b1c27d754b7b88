import { Type } from "typebox";
import { OperatingFailure } from "../../../lib/errors.js";
import { whyIncomplete } from "../../../lib/restore-rule.js";
import {
  listPaused,
  listPendingSkips,
  type PausedPage,
  type PendingSkips,
  readIncompleteness,
} from "../../../sequence/public/queries.js";
import type { Backend } from "../backend.js";
import { defineEndpoint, type RestContext } from "../endpoint/endpoint.js";
import { PAGE_LIMIT_DEFAULT, pageLimitField, prefixField, reasonField } from "../schema/fields.js";
import { Problem } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";
import { nextPage, nullable, seriesPeriod, seriesScope } from "../schema/responses.js";

// The calls that end a restore's pause. "Skipping" is its name in the calls from before sequences resumed on their own.

export const PAUSED_SHOWN_MAX = 20;
const PAGE = 1000;

/** The field of the cluster's status. A node must give its status even if it can't read its state. */
export async function pausedSequences(backend: Backend, caller: RestContext["caller"]) {
  const page = { after: "", limit: PAUSED_SHOWN_MAX, patterns: caller.readablePrefixes };
  const { answer } = await backend.query(listPaused, page, "local").catch((error: unknown) => {
    if (!(error instanceof OperatingFailure)) throw error;
    return { answer: { sequences: [], next: "" } };
  });
  if (answer === undefined) return {};
  return {
    paused_sequences: { prefixes: answer.sequences.map(({ prefix }) => prefix), more: answer.next !== undefined },
  };
}

const GAP = "The most numbers that one of its counters skips at its next draw";

export const LIST_PAUSED = defineEndpoint({
  name: "listPaused",
  route: "GET /cluster/paused",
  access: "reader",
  allowsRestrictedKeys: true,
  tag: "administration",
  summary: "List the sequences that a restore has paused",
  description: "Each gap is that of a sequence that resumes without complete lists.",
  request: {
    after: optional(prefixField, "The `next` value from the previous page"),
    limit: Type.Optional(pageLimitField),
  },
  response: Type.Object({
    sequences: Type.Array(Type.Object({ prefix: Type.String(), gap: Type.Integer({ description: GAP }) })),
    next: nextPage,
    safety_distance: nullable(
      Type.Integer({
        description:
          "null if nothing is paused, or if all sequences resume together, after a restore by 0.24.0 or earlier",
      }),
    ),
  }),
  example: { response: { sequences: [{ prefix: "INV", gap: 100 }], next: null, safety_distance: 100 } },
  handler: async ({ after = "", limit = PAGE_LIMIT_DEFAULT }, { backend, caller, readOptions }) => {
    const { answer } = await backend.query(
      listPaused,
      { after, limit, patterns: caller.readablePrefixes },
      "linearizable",
      readOptions,
    );
    const { sequences = [], next = null, distance = null } = answer ?? {};
    return { sequences: [...sequences], next, safety_distance: distance };
  },
});

export const GET_INCOMPLETENESS = defineEndpoint({
  name: "getIncompleteness",
  route: "GET /cluster/paused/:prefix",
  access: "reader",
  tag: "administration",
  summary: "Find out what would keep a paused sequence from resuming as complete",
  request: { prefix: prefixField },
  response: Type.Object({
    used_by_shop: Type.Boolean({ description: "The shop draws from it, and its lost documents are in no list" }),
    lacking: Type.Array(Type.Object({ period: seriesPeriod, scope_key: seriesScope, counter: Type.Integer() }), {
      description: "The counters whose last number in the archive or the replaced data hasn't been imported",
    }),
  }),
  example: { response: { used_by_shop: false, lacking: [{ period: "2026", scope_key: "", counter: 120 }] } },
  handler: ({ prefix }, context) => findIncompleteness(prefix, context),
});

async function findIncompleteness(prefix: string, { backend, readOptions, pluginSequences }: RestContext) {
  const { answer } = await backend.query(readIncompleteness, { prefix }, "linearizable", readOptions);
  return {
    used_by_shop: answer.isDrawnByPlugin || pluginSequences.includes(prefix),
    lacking: answer.lacking.map(({ period, scopeKey, counter }) => ({ period, scope_key: scopeKey, counter })),
  };
}

export const RESUME_SEQUENCE = defineEndpoint({
  name: "resumeSequence",
  route: "POST /cluster/resume-sequence",
  access: "administrator",
  tag: "administration",
  summary: "End a restore's pause for one sequence, once its lost numbers are imported",
  description: "This call compares no lists. `folio finish-restore` does that, and then makes it.",
  request: {
    prefix: prefixField,
    complete: Type.Boolean({
      description:
        "Whether you vouch that every number that anyone has seen is imported, so that the sequence skips nothing. " +
        "Otherwise each of its counters skips the safety distance at its next draw",
    }),
    reason: reasonField,
    ...authorProperties,
  },
  response: Type.Object({
    was_paused: Type.Boolean({ description: "False if it had resumed already, so that nothing changed" }),
    gap: Type.Optional(
      Type.Integer({ description: `${GAP}. Absent if it had resumed already, and keeps the gap that it got then` }),
    ),
  }),
  example: {
    request: { prefix: "INV", complete: false, reason: "the lists agree" },
    response: { was_paused: true, gap: 100 },
  },
  handler: async ({ prefix, complete, reason }, context) => {
    // Only an import changes what is lacking, and only for the better, so the check needn't be part of the command.
    const obstacle = complete && whyIncomplete(prefix, await findIncompleteness(prefix, context));
    if (obstacle) throw new Problem("CONFLICT", obstacle);
    const command = { kind: "resumeSequence", prefix, isComplete: complete, reason } as const;
    const { wasPaused, gap } = await context.propose(command, "sequenceResumed");
    return { was_paused: wasPaused, ...(wasPaused && { gap }) };
  },
});

/** Below level 18, a counter that hasn't skipped by the end of the pause never does, and could repeat lost numbers. */
const pendingProperties = {
  counters: Type.Array(
    Type.Object({
      prefix: Type.String(),
      period: seriesPeriod,
      scope_key: seriesScope,
    }),
    {
      description:
        "After a restore by 0.24.0 or earlier, the counters that have neither skipped nor had an import since. " +
        "They can repeat lost numbers once the pause ends",
    },
  ),
  more: Type.Boolean({
    description: "There may be others: the search ends after 1000 of them, or 200 000 sequences and counters",
  }),
};

function pendingJson({ counters, isMore }: PendingSkips) {
  return {
    counters: counters.map(({ prefix, period, scopeKey }) => ({ prefix, period, scope_key: scopeKey })),
    more: isMore,
  };
}

export const GET_SKIPPING = defineEndpoint({
  name: "getSkipping",
  route: "GET /cluster/skipping",
  access: "administrator",
  tag: "administration",
  summary: "List the counters that could repeat numbers if a restore's pause ended now",
  request: {},
  response: Type.Object({
    skipping: Type.Boolean({ description: "Whether a restore has paused any sequence" }),
    ...pendingProperties,
  }),
  example: { response: { skipping: true, counters: [{ prefix: "INV", period: "2026", scope_key: "" }], more: false } },
  handler: async (_request, { backend, readOptions }) => {
    const { answer } = await backend.query(listPendingSkips, {}, "linearizable", readOptions);
    return { skipping: answer.isSkipping, ...pendingJson(answer) };
  },
});

const ENDED = "the pause has ended";

export const END_SKIPPING = defineEndpoint({
  name: "endSkipping",
  rpc: "endSkipping",
  route: "POST /cluster/end-skipping",
  access: "administrator",
  tag: "administration",
  summary: "End a restore's pause for all sequences, once the lost numbers are imported",
  request: { reason: reasonField, ...authorProperties },
  response: Type.Object({
    message: Type.String(),
    was_skipping: Type.Boolean({ description: "False if nothing was paused" }),
    ...pendingProperties,
  }),
  example: {
    request: { reason: "all lists are imported" },
    response: { message: ENDED, was_skipping: true, counters: [], more: false },
  },
  handler: async ({ reason }, { backend, propose, readOptions }) => {
    const { answer } = await backend.query(listPendingSkips, {}, "linearizable", readOptions);
    // Apply can't scan for the paused sequences. A call that is interrupted leaves fewer of them to its repetition.
    for (let after: string | undefined = ""; after !== undefined; ) {
      const page: PausedPage | undefined = (
        await backend.query(listPaused, { after, limit: PAGE }, "linearizable", readOptions)
      ).answer;
      const resume = (prefix: string) =>
        propose({ kind: "resumeSequence", prefix, isComplete: false, reason }, "sequenceResumed");
      await Promise.all((page?.sequences ?? []).map(({ prefix }) => resume(prefix)));
      after = page?.next;
    }
    const { wasSkipping } = await propose({ kind: "endSkipping", reason }, "skippingEnded");
    const message = wasSkipping ? ENDED : "nothing was paused";
    return { message, was_skipping: wasSkipping, ...pendingJson(answer) };
  },
});
