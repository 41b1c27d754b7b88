import { Type } from "typebox";
import { tenantFindings } from "../../../sequence/public/advice.js";
import { ANY, withTenant } from "../../../sequence/public/names.js";
import { isAbsent, listTenants, readDefinition } from "../../../sequence/public/queries.js";
import { restartRefusal } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint, type Fields } from "../endpoint/endpoint.js";
import { findTenants } from "../endpoint/new-tenant.js";
import { definitionsOf } from "../endpoint/results.js";
import {
  flagField,
  PAGE_LIMIT_DEFAULT,
  pageLimitField,
  reasonField,
  tenantField,
  textField,
} from "../schema/fields.js";
import { Problem, refusalProblem } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";
import { nextPage } from "../schema/responses.js";

const LIST_TENANTS = defineEndpoint({
  name: "listTenants",
  route: "GET /tenants",
  rpc: "listTenants",
  access: "reader",
  allowsRestrictedKeys: true,
  tag: "sequences",
  summary: "List the tenants that have sequences or are suspended",
  description: "A page can be short or empty before the end: continue until `next` is null.",
  request: {
    search: optional(textField, "Only include ids that contain this text, in any letter case"),
    after: optional(tenantField, "The `next` value from the previous page"),
    limit: Type.Optional(pageLimitField),
  },
  response: Type.Object({
    tenants: Type.Array(
      Type.Object({
        tenant: Type.String(),
        suspended: Type.Boolean(),
        sequences: Type.Integer({ description: "How many of its sequences the caller can read, counted up to 1000" }),
      }),
    ),
    next: nextPage,
  }),
  example: { response: { tenants: [{ tenant: "acme", suspended: false, sequences: 2 }], next: null } },
  handler: async ({ search = "", after = "", limit = PAGE_LIMIT_DEFAULT }, { backend, caller, readOptions }) => {
    const patterns = caller.readablePrefixes ?? [withTenant(ANY, ANY)];
    const query = { search, after, limit, patterns } as const;
    const { tenants, next = null } = (await backend.query(listTenants, query, "linearizable", readOptions)).answer;
    return { tenants, next };
  },
});

const ADD_TENANT = defineEndpoint({
  name: "addTenant",
  route: "POST /tenants/:tenant",
  rpc: "addTenant",
  access: "operator",
  // The handler rejects restricted keys itself, because the usual check would let through keys restricted only to
  // sites.
  allowsRestrictedKeys: true,
  tag: "administration",
  summary: "Give a tenant its copy of every per-tenant definition that it doesn't have yet",
  description: "The key must not be restricted to sequences or sites.",
  request: {
    tenant: tenantField,
    restart_deleted: optional(
      flagField,
      "Also create sequences that were deleted, which can then repeat their numbers. Without it, a deleted sequence " +
        "fails the whole call",
    ),
    ...authorProperties,
  },
  response: Type.Object({
    tenant: Type.String(),
    created: Type.Array(Type.String(), { description: "The sequences that this call created" }),
    existing: Type.Array(Type.String(), { description: "The copies that the tenant already had" }),
    restarted: Type.Array(Type.String(), {
      description: "The created sequences that had been deleted. They count from their start again",
    }),
    warning: Type.Optional(
      Type.String({
        description: "Present if the id looks like a missing one, or differs from another tenant's only in letter case",
      }),
    ),
  }),
  example: { request: {}, response: { tenant: "acme", created: ["acme:INV"], existing: [], restarted: [] } },
  handler: async ({ tenant, restart_deleted: mayRestart = false }, { backend, caller, propose }) => {
    const { principal, isRestricted } = caller;
    if (isRestricted)
      throw new Problem("FORBIDDEN", `${principal} is restricted, so it can't add tenants`, { principal });
    const { existing, missing } = await copiesOf(backend, tenant, mayRestart);
    // Warns about an id that is probably a mistake, such as "undefined", or "Acme" beside "acme".
    const [finding] = tenantFindings([...(await findTenants(backend, caller, tenant))], [tenant]);
    const [created, restarted]: [string[], string[]] = [[], []];
    // `copiesOf` has checked for deleted sequences, but one can be created and deleted before our command is applied.
    // With `keepsDeleted`, apply refuses to recreate it too.
    const guard = !mayRestart && { keepsDeleted: true };
    for (const prefix of missing) {
      // As in a first draw, there is no overlap check: the per-tenant format was checked when it was defined.
      const command = { kind: "configure", prefix, change: {}, ifAbsent: true, onlyCopy: true, ...guard } as const;
      const done = await propose(command, "configured", fieldName);
      (done.created ? created : existing).push(prefix);
      // A new sequence only has a version above 1 if it continues the versions of a deleted one.
      if (done.created && done.definition.version > 1) restarted.push(prefix);
    }
    if (created.length + existing.length > 0)
      return { tenant, created, existing, restarted, ...(finding && { warning: finding.message }) };
    throw new Problem(
      "NOT_FOUND",
      "there is no per-tenant definition to copy: define a sequence with per_tenant first",
    );
  },
});

function fieldName(field: string): string {
  return field === "restartDeleted" ? "restart_deleted" : "tenant";
}

/**
 * Splits the per-tenant definitions into those that the tenant already has a sequence for, and those that it lacks.
 * @throws Problem if one of its sequences was deleted and `mayRestart` is false, so that nothing gets created
 */
async function copiesOf(backend: Backend, tenant: string, mayRestart: boolean) {
  const [existing, missing]: [string[], string[]] = [[], []];
  for await (const { prefix: name, perTenant } of definitionsOf(backend, ANY, "linearizable")) {
    if (!perTenant) continue;
    const prefix = withTenant(tenant, name);
    const { answer } = await backend.query(readDefinition, { prefix }, "local");
    if (isAbsent(answer) && answer.wasDeleted && !mayRestart) throw refusalProblem(restartRefusal(prefix), fieldName);
    (isAbsent(answer) ? missing : existing).push(prefix);
  }
  return { existing, missing };
}

const changeRequest = { tenant: tenantField, reason: reasonField, ...authorProperties };

/** The parts that the endpoints for suspending and resuming share. @param reason only for the example */
function suspension(suspended: boolean, reason: string) {
  return {
    access: "administrator",
    tag: "administration",
    request: changeRequest,
    response: Type.Object({
      tenant: Type.String(),
      suspended: Type.Boolean(),
      changed: Type.Boolean({ description: "False if the tenant was in that state already" }),
      warning: Type.Optional(
        Type.String({ description: "Present if the tenant has no sequences, so its id may be misspelt" }),
      ),
    }),
    example: { request: { reason }, response: { tenant: "acme", suspended, changed: true } },
    handler: async ({ tenant, reason }: Fields<typeof changeRequest>, { backend, propose }: EndpointContext) => {
      const { changed } = await propose({ kind: "changeTenant", tenant, suspended, reason }, "tenantChanged");
      // The change is made, so a failure of this lookup must not look like a rejection.
      const first = await definitionsOf(backend, withTenant(tenant, ANY))
        .next()
        .catch(() => undefined);
      const warning = `${tenant} has no sequences: check its spelling and letter case`;
      return { tenant, suspended, changed, ...(first?.done && { warning }) };
    },
  } as const;
}

export const TENANT_ENDPOINTS = [
  LIST_TENANTS,
  ADD_TENANT,
  defineEndpoint({
    ...suspension(true, "the contract has ended"),
    name: "suspendTenant",
    rpc: "suspendTenant",
    route: "POST /tenants/:tenant/suspend",
    summary: "Stop a tenant from getting new numbers; retries and reads still work",
  }),
  defineEndpoint({
    ...suspension(false, "the contract was renewed"),
    name: "resumeTenant",
    rpc: "resumeTenant",
    route: "POST /tenants/:tenant/resume",
    summary: "Let a suspended tenant get numbers again",
  }),
];
