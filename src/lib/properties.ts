/**
 * The properties of a value of unknown shape, such as parsed JSON or a caught error. Anything but an object has none.
 * `Object(value)` returns `any`, whereas the compiler makes this function's caller check each property.
 */
export function propertiesOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
}
