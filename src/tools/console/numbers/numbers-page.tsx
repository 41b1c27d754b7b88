import { useLayoutEffect, useState } from "preact/hooks";
import { ANY, isAttemptId, withTenant } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { closingOf } from "../../api-calls/closings.js";
import { unless } from "../../api-calls/errors.js";
import { first, pages } from "../../api-calls/pages.js";
import type { FoundNumbers } from "../../api-calls/responses.js";
import { coversNumber, coversScope, inTenant } from "../access.js";
import { CallFailure, type Connection } from "../api/connection.js";
import { Empty, LoadState } from "../components/feedback.js";
import { Records } from "../components/records.js";
import { callerName, capitalised, instant, pluralize, sentence } from "../format.js";
import { linkTo, showResults, withOtherTenant } from "../router.js";
import { useLoaded, useShared } from "../state.js";
import { AuditTrail } from "./audit-trail.js";
import { useConfirmingMonths } from "./confirming-months.js";
import {
  changesOf,
  keyOf,
  newestFirst,
  readDate,
  readStates,
  withChanges,
  withoutRepeats,
  withRedraws,
} from "./document-numbers.js";
import { CorrectDate, Explain, NumberAction } from "./number-actions.js";

/** A search of thousands of tenants takes seconds. */
const SEARCH_TIMEOUT_MS = 60_000;
/** How many sequences to read a document's records from. Many can match, because tenants may use the same ids. */
const SEQUENCES_MAX = 20;
const COUNTER = /^\d{1,15}$/;

const ACTIONS = ["confirm", "release", "void"] as const;

/** A number that the search found. `closed` is "soft" or "hard" (permanent) if its date is in a closed period. */
type Found = ReturnType<typeof withRedraws>[number] & { readonly closed?: string | undefined };

/**
 * Whether to offer an action for a number. A confirmed number can only be voided, and an imported one needs no
 * confirmation. In a permanently closed period, only reserved numbers can still be released or voided.
 */
function isAllowed({ state, imported, closed, isRedrawn }: Found, kind: (typeof ACTIONS)[number]): boolean {
  if (isRedrawn) return false;
  if (kind === "confirm") return state === "issued" && !imported;
  if (closed === "hard" && state !== "reserved") return false;
  return kind === "void" ? state !== "void" : state === "issued" || state === "reserved";
}

/** Shows a number's history and the audit trail. Every view has its own URL. */
export function NumbersPage({ query }: { readonly query: URLSearchParams }) {
  const term = query.get("q") ?? "";
  const shared = useShared();
  const prefix = inTenant(shared, query.get("prefix") ?? "");
  const patterns = prefix === "" ? shared.patterns : [prefix];
  const [text, setText] = useState(term);
  // Update the search box when the URL changes, as after Back. If the box kept its old text above the new results, the
  // user could void the wrong number.
  useLayoutEffect(() => setText(term), [term, query]);
  const search = (event: Event): void => {
    event.preventDefault();
    // Keep the sequence filter only for a bare counter such as 4713. A full number or a document id may belong to any
    // of the tenant's sequences.
    showResults(linkTo(["numbers"], { q: text.trim(), prefix: COUNTER.test(text.trim()) ? prefix : "" }));
  };
  return (
    <>
      <div class="title">
        <h1>Numbers</h1>
      </div>
      <form class="search" onSubmit={search}>
        <input
          type="search"
          aria-label="A number or a document"
          placeholder="INV2026-4713, 4713, or a document's id"
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <button type="submit" class="primary">
          Find
        </button>
      </form>
      {shared.tenant !== "" && !shared.isFixed && (
        <p class="hint search-scope">
          Searching only {prefix || shared.tenant}.{" "}
          <a href={linkTo(["numbers"], withOtherTenant(query, ""))}>Search all tenants</a>
        </p>
      )}
      {term !== "" && <NumberHistories key={term} term={term} patterns={patterns} />}
      <AuditTrail query={query} />
    </>
  );
}

/** Treats the search term as a document id, and shows that document's records. Used if no number matches exactly. */
function DocumentRecords({
  term,
  patterns,
  hasNumbers,
  shown,
}: Search & { readonly hasNumbers: boolean; readonly shown: readonly Found[] }) {
  const { connection } = useShared();
  const { value, error } = useLoaded(
    (signal) => readDocument(connection.until(signal), term, patterns),
    `${patterns} ${term}`,
  );
  if (value === undefined) return <LoadState of={{ value, error }} text="Searching" />;
  const where = patterns[0] === "" ? "" : ` in ${patterns.join(", ")}`;
  const earlier = !value.isComplete && (
    <a href={linkTo(["numbers"], { document_ref: term })}>Look for earlier numbers of this document</a>
  );
  if (value.records.length === 0) {
    return hasNumbers ? null : (
      <Empty>
        No number or document matches {term + where}. A document's id must match exactly, including its case. {earlier}
      </Empty>
    );
  }
  return (
    <>
      <section class="card lives">
        <h2>{term}</h2>
        <Records records={value.records} hasLinks />
        {earlier}
        {value.hasMore && (
          <p class="hint">Not all of its numbers are shown below. Search for a number to see its state.</p>
        )}
      </section>
      <NumberCards numbers={value.numbers.filter((one) => !shown.some((other) => keyOf(other) === keyOf(one)))} />
    </>
  );
}

/**
 * Loads a document's latest audit records in each sequence, and the current state of their numbers. Finding older
 * records would take a scan of the whole audit trail, so `isComplete` is false if there may be some.
 */
async function readDocument(client: Api, term: string, patterns: readonly string[]) {
  const read = (prefix: string) =>
    first(pages(client, "listAllRecords", { prefix, document_ref: term, order: "desc", with_numbers: true }));
  const lookUp = async (prefix: string) => {
    // The node rejects a pattern that matches too many sequences. The user can then follow the link to the audit trail.
    const found = await unless(
      ["NOT_FOUND", "VALIDATION_ERROR"],
      client.call("findNumbers", { prefix, document_ref: term }),
    );
    return found && "sequences" in found ? found.sequences.map((one) => one.prefix) : [];
  };
  const latest = await Promise.all(patterns.map(read));
  // For these patterns, the first page didn't reach the end of the audit trail. Ask which of their sequences know the
  // document, and read those directly. The pattern "" (everything) takes two lookups: * for the sequences without a
  // tenant, and *:* for those of all tenants.
  const unfinished = patterns.filter((_, place) => latest[place]?.next);
  const sequences = await Promise.all(unfinished.flatMap((one) => one || [ANY, withTenant(ANY, ANY)]).map(lookUp));
  for (const prefix of sequences.flat().slice(0, SEQUENCES_MAX)) latest.push(await read(prefix));
  const records = newestFirst(latest.flatMap((page) => page?.records ?? []));
  const { numbers, hasMore } = await readStates(client, records);
  return {
    records: withChanges(records, numbers),
    numbers: await allWithClosed(client, numbers),
    isComplete: unfinished.length === 0,
    hasMore,
  };
}

interface Search {
  readonly term: string;
  /** The sequences to search; "": all. */
  readonly patterns: readonly string[];
}

/** Searches for the text as typed, then in other letter cases, then as a counter. */
async function find(
  connection: Connection,
  term: string,
  prefix: string,
  signal: AbortSignal,
): Promise<Pick<FoundNumbers, "numbers" | "truncated"> & { readonly skipped?: string | undefined }> {
  const lower = term.toLowerCase();
  const spellings = [...new Set([term, term.toUpperCase(), lower, capitalised(lower)])];
  const counters = COUNTER.test(term) ? [{ counter: Number(term) }] : [];
  let skipped: string | undefined;
  for (const query of [...spellings.map((text) => ({ full_number: text })), ...counters]) {
    try {
      const found = await connection.call(
        "findNumbers",
        { ...query, prefix },
        { signal, timeoutMs: SEARCH_TIMEOUT_MS },
      );
      if (!("numbers" in found)) continue;
      if (!("counter" in query)) return found;
      // With letters, counter 10 can be D-000A. A user who types 0010 means another number, and might void this one.
      const numbers = found.numbers.filter((one) => one.full_number.includes(String(query.counter)));
      if (numbers.length > 0) return { ...found, numbers };
    } catch (failure) {
      if (!(failure instanceof CallFailure) || failure.status !== 404) throw failure;
      // A 404 whose `field` is the one that we searched by means that the counter skipped this number. Keep its message
      // to show to the user.
      if (failure.field in query) skipped ??= failure.message;
    }
  }
  return { numbers: [], truncated: false, skipped };
}

async function withClosed(client: Api, found: Found): Promise<Found> {
  const { closings } = await client.call("listClosings", { prefix: found.prefix });
  if (closings.length === 0) return found;
  const date = await readDate(client, found);
  return { ...found, closed: closingOf(closings, [date])?.mode };
}

/** Sets `closed` on each number, ignoring errors. At worst, the page offers an action that the node then rejects. */
function allWithClosed(client: Api, numbers: readonly Found[]): Promise<Found[]> {
  return Promise.all(numbers.map((one) => withClosed(client, one).catch(() => one)));
}

export async function findNumbers(connection: Connection, { term, patterns }: Search, signal: AbortSignal) {
  const results = await Promise.all(patterns.map((prefix) => find(connection, term, prefix, signal)));
  const found = withoutRepeats(results.flatMap((result) => withRedraws(result.numbers)));
  const numbers = await allWithClosed(connection.until(signal), found);
  const skipped = results.find((result) => result.skipped)?.skipped;
  return { numbers, skipped, isTruncated: results.some((result) => result.truncated) };
}

/** Shows who drew each matching number, when, and for which document. */
function NumberHistories({ term, patterns }: Search) {
  const shared = useShared();
  const { value, error } = useLoaded(
    (signal) => findNumbers(shared.connection, { term, patterns }, signal),
    `${patterns} ${term}`,
  );
  if (value === undefined) return <LoadState of={{ value, error }} text="Searching" />;
  const { numbers, skipped, isTruncated } = value;
  const isExact = numbers.some((found) => found.full_number === term);
  return (
    <>
      {!isExact && (
        <DocumentRecords
          term={term}
          patterns={patterns}
          shown={numbers}
          hasNumbers={numbers.length > 0 || skipped !== undefined}
        />
      )}
      {skipped !== undefined && <Empty>{sentence(skipped)}</Empty>}
      {isTruncated && <Empty>There are more matches. Choose a tenant or a sequence.</Empty>}
      <NumberCards numbers={numbers} />
    </>
  );
}

function State({ state, isRedrawn }: Found) {
  if (isRedrawn) return <span class="aside">earlier draw: released, and drawn again since</span>;
  return <span class={["void", "released"].includes(state) ? "bad-text" : "aside"}>{state}</span>;
}

function drawnFor({ document_ref: id }: Found): string {
  if (isAttemptId(id)) return "in a transaction";
  return id === "" ? "without a document" : `for ${id}`;
}

function NumberCards({ numbers }: { readonly numbers: readonly Found[] }) {
  const shared = useShared();
  // A month's first confirmation makes all its other numbers need work, so don't offer it unless a transaction meant to.
  const isAttempt = (found: Found) => isAttemptId(found.document_ref);
  const hasConfirmations = useConfirmingMonths(
    numbers.filter((found) => shared.may("drawer") && isAllowed(found, "confirm") && !isAttempt(found)),
  );
  const isOffered = (found: Found, kind: (typeof ACTIONS)[number]) =>
    coversNumber(shared, found.scope_key, found.site ?? "") &&
    isAllowed(found, kind) &&
    (kind !== "confirm" || isAttempt(found) || hasConfirmations(found));
  if (numbers.length === 0) return null;
  return (
    <ul class="lives">
      {numbers.map((found) => (
        <li key={keyOf(found)} class="card">
          <h2>
            <span class="full-number">{found.full_number}</span> of{" "}
            <a href={linkTo(["sequences", found.prefix])}>{found.prefix}</a> <State {...found} />
          </h2>
          <p>
            {found.document_date !== "" && `Dated ${found.document_date}. `}
            {found.imported ? "Imported" : "Drawn"} on {instant(found.generated_at)} by {callerName(found)}
            {`, ${drawnFor(found)}`}
            {found.count > 1 && `, with ${pluralize(found.count - 1, "other")}`}.
            {found.correlation_id !== "" && ` Its correlation id is ${found.correlation_id}.`}
            {found.closed && ` Its period is closed${found.closed === "hard" ? " permanently" : ""}.`}
          </p>
          {shared.pages.map((page) => page.numberNote?.(found))}
          <Records
            records={[...changesOf(found), ...found.explanations].sort((a, b) => a.time.localeCompare(b.time))}
          />
          <div class="actions">
            <Explain found={found} />
            {coversScope(shared, found.scope_key) &&
              !found.closed &&
              ["issued", "confirmed", "void"].includes(found.state) && (
                <CorrectDate prefix={found.prefix} fullNumber={found.full_number} />
              )}
            {ACTIONS.filter((kind) => isOffered(found, kind)).map((kind) => (
              <NumberAction
                key={kind}
                kind={kind}
                prefix={found.prefix}
                fullNumber={found.full_number}
                messageId={found.message_id}
                state={found.state}
              />
            ))}
          </div>
        </li>
      ))}
    </ul>
  );
}
