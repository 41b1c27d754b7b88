/** A change of a user or an order, as the journal holds it. */
export interface AuditEntry {
  /** From 1 on, in the order in which it happened. */
  readonly id: number;
  /** Who asked for it; "": an anonymous caller. */
  readonly actor: string;
  /** user.create */
  readonly action: string;
  readonly resource: "user" | "order";
  readonly resourceId: number;
  readonly description: string;
  /** ms since the epoch. */
  readonly time: number;
  /** Where it stands in the journal. */
  readonly messageId: string;
  readonly requestId: string;
}

export interface AuditFilter {
  readonly actor?: string | undefined;
  readonly action?: string | undefined;
  readonly resource?: string | undefined;
  readonly resourceId?: string | undefined;
  /** A part of the description, whatever its case. */
  readonly search?: string | undefined;
}
