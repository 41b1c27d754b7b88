/** Each role includes those before it. */
export const ROLES = ["reader", "drawer", "operator", "administrator"] as const;

export type Role = (typeof ROLES)[number];

/** What each role may do, for the documentation. */
export const ROLE_MEANINGS: Readonly<Record<Role, string>> = {
  reader: "read-only access to everything",
  drawer: "draws, confirms, releases and voids numbers",
  operator: "defines, resets, closes and deletes sequences",
  administrator: "manages API keys, members and the clock, and takes backups",
};

export function isRole(text: string): text is Role {
  return ROLES.some((role) => role === text);
}

export function mayActAs(role: Role, needed: Role): boolean {
  return ROLES.indexOf(role) >= ROLES.indexOf(needed);
}
