import type { ScopeValues } from "../../../sequence/public/definitions.js";
import type { Provenance } from "../../../sequence/public/requests.js";
import { readAliased } from "./requests.js";

// Builds a command's provenance (who sent it, for the audit trail) and its scope from a request. For every text, absent
// and empty mean the same.

/** The authenticated caller of a request. */
export interface Caller {
  readonly principal: string;
  /** The caller's former names. */
  readonly earlierPrincipals?: readonly string[] | undefined;
  readonly requestId: string;
  /** The caller is an administrator, whatever role the request needs. */
  readonly isAdministrator?: boolean;
  /**
   * The id of the request's API key, if it is stored in the cluster (`folio keys`) rather than in a node's settings.
   */
  readonly keyId?: string | undefined;
  /** The key is restricted to some sequences or sites. */
  readonly isRestricted?: boolean | undefined;
  /** The sequences that the key is restricted to; undefined: it reads all. */
  readonly readablePrefixes?: readonly string[] | undefined;
  readonly traceparent?: string | undefined;
}

export interface AuthorFields {
  readonly clientId?: string | undefined;
  readonly generatedBy?: string | undefined;
  readonly correlationId?: string | undefined;
}

export function provenance(fields: AuthorFields, caller: Caller): Provenance {
  return {
    principal: caller.principal,
    clientId: fields.clientId ?? "",
    generatedBy: fields.generatedBy ?? "",
    correlationId: fields.correlationId ?? "",
    requestId: caller.requestId,
    ...(caller.isAdministrator === true ? { isAdministrator: true } : {}),
    ...(caller.keyId === undefined ? {} : { keyId: caller.keyId }),
    ...(caller.traceparent === undefined ? {} : { traceparent: caller.traceparent }),
  };
}

export interface AuthoredRequest {
  readonly client_id?: string;
  readonly generated_by?: string;
  readonly correlation_id?: string;
  readonly admin_user?: string;
}

/** @throws Problem VALIDATION_ERROR if `generated_by` and its older name differ */
export function requestProvenance(request: AuthoredRequest, caller: Caller): Provenance {
  const generatedBy = readAliased(request, "generated_by", "admin_user");
  return provenance({ clientId: request.client_id, generatedBy, correlationId: request.correlation_id }, caller);
}

export interface ScopedRequest {
  readonly site?: string;
  readonly partition?: string;
  readonly document_type?: string;
}

export function requestScope({ site = "", partition = "", document_type = "" }: ScopedRequest): ScopeValues {
  return { site, partition, documentType: document_type };
}

/** Copies only a caller's fields, because `admitted` may be a whole request. */
export function toCaller(admitted: Omit<Caller, "requestId">, requestId: string, traceparent?: string): Caller {
  const { principal, earlierPrincipals, isAdministrator = false, keyId, isRestricted, readablePrefixes } = admitted;
  return {
    principal,
    earlierPrincipals,
    requestId,
    isAdministrator,
    keyId,
    isRestricted,
    readablePrefixes,
    traceparent,
  };
}
