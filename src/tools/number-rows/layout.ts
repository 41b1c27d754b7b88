// Which of the table's columns has which role.

export const REQUIRED_ROLES = ["id", "prefix", "number", "final_at", "dated"] as const;
export const SCOPE_ROLES = ["site", "partition", "document_type"] as const;
/** Only the guard and the list use `voided_at`. */
export const ROLES = [...REQUIRED_ROLES, ...SCOPE_ROLES, "voided_at"] as const;
export type ScopeRole = (typeof SCOPE_ROLES)[number];
export type Role = (typeof ROLES)[number];

/** The column of each role that doesn't have the role's own name. "" leaves the role out. */
export type ColumnNames = Readonly<Partial<Record<Role, string>>>;

export interface Layout {
  /** The table's name, as the user typed it. */
  readonly name: string;
  readonly columns?: ColumnNames | undefined;
  /** The sequence of every row, in place of a column. */
  readonly prefix?: string | undefined;
  /** The column that gets the time at which a number is saved. */
  readonly touch?: string | undefined;
  /** The table may be numbered without a guard. */
  readonly isUnguarded?: boolean | undefined;
  /** Rows that were final before this time, in ms since 1970, may have drawn their numbers with other ids. */
  readonly switchedAtMs?: number | undefined;
}
