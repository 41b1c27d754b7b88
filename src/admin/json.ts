/** A property of a JSON body; undefined where it is absent or the body is no object. */
export function property(body: unknown, name: string): unknown {
  return typeof body === "object" && body !== null && Object.hasOwn(body, name) ? Reflect.get(body, name) : undefined;
}

/** A list in a JSON body; empty where it is absent. */
export function list(body: unknown, name: string): readonly unknown[] {
  const value = property(body, name);
  return Array.isArray(value) ? value : [];
}
