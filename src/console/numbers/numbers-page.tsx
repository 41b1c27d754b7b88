import { useState } from "preact/hooks";
import type { Body, FoundNumbers } from "../../admin/responses.js";
import { CallFailure, type Connection } from "../api/connection.js";
import { Empty, Failure } from "../components/feedback.js";
import { Records } from "../components/records.js";
import { callerName, capitalised, instant, pluralize } from "../format.js";
import { linkTo } from "../router.js";
import { useLoaded, useShared } from "../state.js";
import { AuditTrail } from "./audit-trail.js";
import { CorrectDate, Explain, NumberAction } from "./number-actions.js";

type Found = FoundNumbers["numbers"][number];

const ACTIONS = ["release", "void"] as const;

/** A confirmed number can only be voided. */
function isAllowed(state: string, kind: (typeof ACTIONS)[number]): boolean {
  if (state === "void") return false;
  return kind === "void" || state === "issued" || state === "reserved";
}

/** Shows a number's history and the audit trail. Every view has its own URL. */
export function NumbersPage({ query }: { readonly query: URLSearchParams }) {
  const term = query.get("q") ?? "";
  const [text, setText] = useState(term);
  const search = (event: Event): void => {
    event.preventDefault();
    location.hash = linkTo(["numbers"], { q: text.trim(), prefix: query.get("prefix") ?? "" });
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
      {term !== "" && <NumberHistories key={term} term={term} prefix={query.get("prefix") ?? ""} />}
      <AuditTrail query={query} />
    </>
  );
}

/** A search that finds no number is tried as a document. */
function DocumentRecords({ documentRef, hasNumbers }: { readonly documentRef: string; readonly hasNumbers: boolean }) {
  const { connection } = useShared();
  const { value, error, reload } = useLoaded<Body<"listRecords">>(
    (signal) => connection.get("api/v1/audit", { query: { document_ref: documentRef, order: "desc" }, signal }),
    documentRef,
  );
  if (value === undefined) return <Failure error={error} onRetry={reload} />;
  if (value.records.length === 0)
    return hasNumbers ? null : <Empty>No number or document matches {documentRef}.</Empty>;
  return (
    <section class="card lives">
      <h2>{documentRef}</h2>
      <Records records={value.records} />
    </section>
  );
}

interface Search {
  readonly term: string;
  /** Limits the search for a counter; "": all sequences. */
  readonly prefix: string;
}

/** Searches for the text as typed, then in other letter cases, then as a counter. */
async function find(connection: Connection, { term, prefix }: Search, signal: AbortSignal): Promise<readonly Found[]> {
  const lower = term.toLowerCase();
  const spellings = [...new Set([term, term.toUpperCase(), lower, capitalised(lower)])];
  const counters = /^\d{1,15}$/.test(term) ? [{ counter: Number(term), prefix }] : [];
  for (const query of [...spellings.map((text) => ({ full_number: text })), ...counters]) {
    try {
      return (await connection.get<FoundNumbers>("api/v1/numbers", { query, signal })).numbers;
    } catch (failure) {
      if (!(failure instanceof CallFailure) || failure.status !== 404) throw failure;
    }
  }
  return [];
}

/** Shows who drew each matching number, when, and for which document. */
function NumberHistories({ term, prefix }: Search) {
  const { connection } = useShared();
  const { value, error, reload } = useLoaded(
    (signal) => find(connection, { term, prefix }, signal),
    `${prefix} ${term}`,
  );
  if (value === undefined) return <Failure error={error} onRetry={reload} />;
  const isExact = value.some((found) => found.full_number === term);
  return (
    <>
      {!isExact && <DocumentRecords documentRef={term} hasNumbers={value.length > 0} />}
      <ul class="lives">
        {value.map((found) => (
          <li key={found.message_id} class="card">
            <h2>
              <span class="full-number">{found.full_number}</span> <span class="aside">{found.state}</span>
            </h2>
            <p>
              Drawn on {instant(found.generated_at)} by {callerName(found)}
              {found.document_ref === "" ? ", without a document" : `, for ${found.document_ref}`}
              {found.count > 1 && `, with ${pluralize(found.count - 1, "other")}`}.
            </p>
            <Records records={found.changes} />
            <a href={linkTo(["sequences", found.prefix])}>{found.prefix}</a>
            <div class="actions">
              <Explain prefix={found.prefix} documentRef={found.document_ref} onDone={reload} />
              {["issued", "confirmed"].includes(found.state) && (
                <CorrectDate prefix={found.prefix} fullNumber={found.full_number} onDone={reload} />
              )}
              {ACTIONS.filter((kind) => isAllowed(found.state, kind)).map((kind) => (
                <NumberAction
                  key={kind}
                  kind={kind}
                  prefix={found.prefix}
                  fullNumber={found.full_number}
                  messageId={found.message_id}
                  onDone={reload}
                />
              ))}
            </div>
          </li>
        ))}
      </ul>
    </>
  );
}
