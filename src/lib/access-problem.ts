/** Something that is wrong with a node's keys, identity provider or certificates. It never contains a secret. */
export interface AccessProblem {
  /** What programs compare, so that the wording can change. */
  readonly cause:
    | "key_ignored"
    | "no_keys"
    | "key_file_unreadable"
    | "signing_key"
    | "provider_keys"
    | "tenant_administrator"
    | "certificate_reload"
    | "caller_certificate"
    | "peer_certificate"
    | "peer_handshake";
  /** A sentence without its full stop. */
  readonly problem: string;
  readonly remedy: string;
  /** The other node of a failed handshake, if it is known. */
  readonly peerId?: number | undefined;
}

/** Replaces the current problems of one source, such as a file. An empty list says that the source is fine again. */
export type ReportProblems = (source: string, problems: readonly AccessProblem[]) => void;
