/** A change of a user or an order, as the journal holds it. */
export interface AuditEntry {
  /** Entries are numbered chronologically, from 1. */
  readonly id: number;
  /** The caller's name; "" if anonymous. */
  readonly actor: string;
  /** Such as "user.create". */
  readonly action: string;
  readonly resource: "user" | "order";
  readonly resourceId: number;
  readonly description: string;
  /** ms since the epoch. */
  readonly time: number;
  /** The command's place in the journal. */
  readonly messageId: string;
  readonly requestId: string;
}

export interface AuditFilter {
  readonly actor?: string | undefined;
  readonly action?: string | undefined;
  readonly resource?: string | undefined;
  readonly resourceId?: string | undefined;
  /** A part of the description, in any case. */
  readonly search?: string | undefined;
}
