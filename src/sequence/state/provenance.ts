/** Who asked, as the journal keeps it. Never part of a decision, except `principal` in the scope of a key, `isAdministrator` and `keyId`. */
export interface Provenance {
  /** Who the access layer says it is: "anonymous", or the name of a key. Never the key. */
  readonly principal: string;
  readonly clientId: string;
  readonly generatedBy: string;
  readonly correlationId: string;
  readonly requestId: string;
  /** The call came with an administrator's key: periods that are closed softly are open to it. */
  readonly isAdministrator?: boolean | undefined;
  /** Of which of the keys that the state holds the call came with; absent: none of them. */
  readonly keyId?: string | undefined;
  /** W3C Trace Context of the call, if it is traced. */
  readonly traceparent?: string | undefined;
}
