/**
 * Who sent a command, as the journal records it. Only `principal` (for idempotency keys), `isAdministrator` and `keyId`
 * affect decisions.
 */
export interface Provenance {
  /** The authenticated caller: "anonymous" or the name of an API key, never the key itself. */
  readonly principal: string;
  readonly clientId: string;
  readonly generatedBy: string;
  readonly correlationId: string;
  readonly requestId: string;
  /** The call had an administrator's key, so soft-closed periods are open to it. */
  readonly isAdministrator?: boolean | undefined;
  /** The id of the call's API key, if that key is stored in the cluster. */
  readonly keyId?: string | undefined;
  /** W3C Trace Context of the call, if it is traced. */
  readonly traceparent?: string | undefined;
}
