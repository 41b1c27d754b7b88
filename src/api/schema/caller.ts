import type { Provenance, ScopeValues } from "../../sequence/command.js";
import { underOneName } from "./deprecated-fields.js";

/** Who asks for a command, on whose behalf and where. Absent and empty mean the same for every text. */

/** Who the edge found the caller to be. */
export interface Caller {
  readonly principal: string;
  /** What it may have been called before; undefined: nothing else. */
  readonly earlierPrincipals?: readonly string[] | undefined;
  readonly requestId: string;
  /** By an administrator's key, whatever the call needs. */
  readonly isAdministrator?: boolean;
  /** Which of the keys that the cluster holds it came with; undefined: none of them. */
  readonly keyId?: string | undefined;
  /** It may change some sequences only, or numbers of some sites. */
  readonly isRestricted?: boolean | undefined;
  /** Which sequences; undefined: it reads all. */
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
  const generatedBy = underOneName(request, "generated_by", "admin_user");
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
