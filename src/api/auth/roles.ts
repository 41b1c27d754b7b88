/** What callers may be: each may do what those before it may, too. */
export const ROLES = ["reader", "drawer", "operator", "administrator"] as const;

export type Role = (typeof ROLES)[number];

/** What each is there for, as it ends a sentence. */
export const ROLE_MEANINGS: Readonly<Record<Role, string>> = {
  reader: "sees everything, and changes nothing",
  drawer: "draws numbers, and settles what it drew",
  operator: "defines, resets, closes and deletes sequences",
  administrator: "changes keys, members and the clock, and takes backups",
};

export function isRole(text: string): text is Role {
  return ROLES.some((role) => role === text);
}

export function mayActAs(role: Role, needed: Role): boolean {
  return ROLES.indexOf(role) >= ROLES.indexOf(needed);
}
