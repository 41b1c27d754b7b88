import type { TProperties } from "typebox";
import { invariant } from "../../../lib/assert.js";

interface SchemaNode {
  readonly properties?: TProperties;
  readonly items?: SchemaNode;
  readonly anyOf?: readonly SchemaNode[];
}

/** The names of a schema's fields, and of those inside them, such as `documents.site`. */
function pathsOf({ properties = {}, items, anyOf = [] }: SchemaNode): string[] {
  const own = Object.entries(properties).flatMap(([name, schema]) => [
    name,
    ...pathsOf(schema).map((path) => `${name}.${path}`),
  ]);
  return [...own, ...(items === undefined ? anyOf : [items]).flatMap(pathsOf)];
}

/**
 * Fails at startup if a protobuf message and its schema have different fields, at any depth. Such a field would be
 * dropped silently.
 * @param inMessage from the generated `rpcFields`
 */
export function requireSameFields(subject: string, inMessage: readonly string[], properties: TProperties): void {
  const inSchema = pathsOf({ properties });
  const differences = [
    ...inSchema.filter((path) => !inMessage.includes(path)).map((path) => `only its schema has ${path}`),
    ...inMessage.filter((path) => !inSchema.includes(path)).map((path) => `only its message has ${path}`),
  ];
  invariant(differences.length === 0, () => `${subject} must match its schema, but ${differences.join(", and ")}`);
}
