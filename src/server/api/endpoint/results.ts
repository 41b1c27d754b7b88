import type { Consistency } from "../../../lib/administration.js";
import { invariant } from "../../../lib/assert.js";
import type { Definition } from "../../../sequence/public/definitions.js";
import {
  type Absent,
  type DefinitionPage,
  type EventPage,
  type EventSearch,
  isAbsent,
  listDefinitions,
  type Query,
  readEvents,
} from "../../../sequence/public/queries.js";
import type { CommandResult, Refused } from "../../../sequence/public/requests.js";
import type { Backend, ProposeOptions, QueryResult } from "../backend.js";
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
export async function queryExisting<Fields extends { readonly prefix?: string | undefined }, Answer>(
  backend: Pick<Backend, "query">,
  query: Query<Fields, Answer>,
  fields: NoInfer<Fields>,
  consistency: Consistency,
  options?: ProposeOptions,
): Promise<Exclude<Awaited<Answer>, Absent>> {
  const { answer } = await backend.query(query, fields, consistency, options);
  if (isAbsent(answer)) throw noSequence(fields.prefix ?? "", answer);
  return answer as Exclude<Awaited<Answer>, Absent>;
}

/** Reads events from this node's state. The cursor must come from this node, so it can't be rejected as foreign. */
export async function ownEvents(backend: Pick<Backend, "query">, search: EventSearch): Promise<EventPage> {
  const { answer } = await backend.query(readEvents, search, "local");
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
  const listing = { limit: PAGE_LIMIT, pattern };
  for (let after: string | undefined = ""; after !== undefined; ) {
    const { answer }: QueryResult<DefinitionPage> = await backend.query(
      listDefinitions,
      { ...listing, after },
      consistency,
    );
    yield* answer.definitions;
    after = answer.next;
  }
}
