import type { Consistency } from "../../../lib/administration.js";
import { invariant } from "../../../lib/assert.js";
import type { Definition } from "../../../sequence/public/definitions.js";
import type {
  CommandResult,
  Found,
  Query,
  QueryAnswer,
  QueryKind,
  Refused,
} from "../../../sequence/public/requests.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { noSequence, refusalProblem } from "../schema/problem.js";

export type ResultKind = Exclude<CommandResult, Refused>["kind"];

/**
 * Narrows a command's result to the expected kind, and throws a rejection as a problem.
 * @param fieldName translates a field of the command to the request's name for it
 */
export function expectResult<Kind extends ResultKind>(
  result: CommandResult,
  kind: Kind,
  fieldName: (field: string) => string,
): Extract<CommandResult, { readonly kind: Kind }> {
  if (result.kind === "refused") throw refusalProblem(result, fieldName);
  invariant(result.kind === kind, () => `expected a result of kind ${kind}, not ${result.kind}`);
  return result as Extract<CommandResult, { readonly kind: Kind }>;
}

/** Runs a query about a sequence that has to exist. A missing sequence is a 404. */
export async function queryExisting<Kind extends Exclude<QueryKind, "events">>(
  backend: Pick<Backend, "query">,
  query: Query<Kind> & { readonly prefix?: string | undefined },
  consistency: Consistency,
  options?: ProposeOptions,
): Promise<Found<Kind>> {
  const answer: QueryAnswer = (await backend.query<Kind>(query, consistency, options)).answer;
  if (answer.kind === "absent") throw noSequence(query.prefix ?? "", answer);
  return answer as Found<Kind>;
}

/** Reads events from this node's state. The cursor must come from this node, so it can't be rejected as foreign. */
export async function ownEvents(backend: Pick<Backend, "query">, query: Query<"events">): Promise<Found<"events">> {
  const { answer } = await backend.query(query, "local");
  invariant(answer.kind === "events", "a node must accept its own cursor");
  return answer;
}

const PAGE_LIMIT = 100;

/** Yields all definitions, or those that a pattern selects. */
export async function* definitionsOf(
  backend: Pick<Backend, "query">,
  pattern?: string,
  consistency: Consistency = "local",
): AsyncGenerator<Definition> {
  for (let after: string | undefined = ""; after !== undefined; ) {
    const query: Query<"definitions"> = { kind: "definitions", after, limit: PAGE_LIMIT, pattern };
    const page: Found<"definitions"> = (await backend.query(query, consistency)).answer;
    yield* page.definitions;
    after = page.next;
  }
}
