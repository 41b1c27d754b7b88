/**
 * A property of a JSON body; undefined if it is missing. If the name is known at compile time, use the types in
 * responses.ts instead.
 */
export function property(body: unknown, name: string): unknown {
  return typeof body === "object" && body !== null && Object.hasOwn(body, name) ? Reflect.get(body, name) : undefined;
}

/** An array in a JSON body; empty if it is missing. */
export function list(body: unknown, name: string): readonly unknown[] {
  const value = property(body, name);
  return Array.isArray(value) ? value : [];
}
