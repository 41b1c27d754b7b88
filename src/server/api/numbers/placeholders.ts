import { isMissingId, isMissingName, missingValueProblem } from "../../../sequence/public/advice.js";
import { scopeKeyOf, seriesFields } from "../../../sequence/public/definitions.js";
import { ANY, tenantOf, withTenant } from "../../../sequence/public/names.js";
import {
  findDocument,
  hasCounter,
  isAbsent,
  isKeyInUse,
  type Query,
  readDefinition,
} from "../../../sequence/public/queries.js";
import type { Command, Confirm, Draw, Refused, Reserve } from "../../../sequence/public/requests.js";
import type { Backend, ProposeOptions } from "../backend.js";

// A program that prints a missing value sends the same text, such as "undefined", for every document or tenant. They
// would all get one number, or share one counter. Apply accepts such texts, so they are rejected before the proposal.

/** The commands that give a number to a document or a key. */
type Numbering = Draw | Reserve | Confirm;

/** Whether the command needs `placeholderRefusal`. This runs for every draw, and reads nothing. */
export function hasPlaceholder(command: Command): command is Numbering {
  if (command.kind === "confirm") return missingId(command) !== undefined;
  if (command.kind !== "draw" && command.kind !== "reserve") return false;
  const { site, partition, documentType } = command.scope;
  return (
    missingId(command) !== undefined ||
    isMissingName(tenantOf(command.prefix)) ||
    isMissingName(site) ||
    isMissingName(partition) ||
    isMissingName(documentType)
  );
}

/**
 * Rejects the command, unless its placeholder is already in use: a retry must get its number, and a tenant or site
 * that has a counter may be real.
 */
export async function placeholderRefusal(
  backend: Pick<Backend, "query">,
  command: Numbering,
  options?: ProposeOptions,
): Promise<Refused | undefined> {
  const read: Read = (query, fields) =>
    backend.query(query, fields, "linearizable", options).then(({ answer }) => answer);
  const id = missingId(command);
  if (id !== undefined && !(await isRetry(read, command))) {
    const problem = missingValueProblem(id.field, id.text);
    return refusal(id.field, `${problem}, so other documents would get the same number: send the document's own id`);
  }
  const name = command.kind === "confirm" ? undefined : await newMissingName(read, command);
  if (name === undefined) return undefined;
  const problem = missingValueProblem(`the ${name.what}`, name.text);
  const first = name.what === "tenant" ? "run folio tenants add, and " : "";
  return refusal(
    name.field,
    `${problem}: send the real one. If this is its name, ${first}start its counter with a reset or an import`,
  );
}

type Read = <Fields, Answer>(query: Query<Fields, Answer>, fields: NoInfer<Fields>) => Promise<Awaited<Answer>>;

function missingId(command: Numbering): { readonly field: string; readonly text: string } | undefined {
  const { prefix } = command;
  if (command.kind !== "reserve" && isMissingId(command.documentRef, prefix)) {
    return { field: "documentRef", text: command.documentRef };
  }
  if (command.kind === "confirm") return undefined;
  const { idempotencyKey = "" } = command;
  return isMissingId(idempotencyKey, prefix) ? { field: "idempotencyKey", text: idempotencyKey } : undefined;
}

async function isRetry(read: Read, command: Numbering): Promise<boolean> {
  if (command.kind !== "reserve" && command.documentRef !== "") {
    const found = await read(findDocument, { prefix: command.prefix, documentRef: command.documentRef });
    if (!isAbsent(found) && found.drawn !== undefined) return true;
  }
  if (command.kind === "confirm" || !command.idempotencyKey) return false;
  return read(isKeyInUse, command);
}

/** The placeholder that would get its first counter. Scope fields that don't select the counter are only recorded. */
async function newMissingName(read: Read, { prefix, scope }: Draw | Reserve) {
  const tenant = tenantOf(prefix);
  if (isMissingName(tenant) && !(await read(hasCounter, { prefix: withTenant(tenant, ANY) }))) {
    return { field: "prefix", what: "tenant", text: tenant };
  }
  const found = await read(readDefinition, { prefix });
  const what = (isAbsent(found) ? found.copy : found.definition)?.scope ?? "global";
  const [field] = seriesFields(what);
  if (field === undefined || !isMissingName(scope[field])) return undefined;
  const isInUse = await read(hasCounter, { prefix, scopeKey: scopeKeyOf(what, scope) });
  return isInUse ? undefined : { field, what, text: scope[field] };
}

function refusal(field: string, detail: string): Refused {
  return { kind: "refused", code: "VALIDATION_ERROR", field, detail };
}
