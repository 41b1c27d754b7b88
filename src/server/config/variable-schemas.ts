import { type Static, type TObject, type TProperties, type TSchema, Type } from "typebox";

export interface Described {
  /** The expected value, which ends the sentence of a ConfigError. */
  readonly description: string;
  /** The JSON Schema type. */
  readonly type?: string;
  readonly default?: unknown;
  /** The only valid values, in lower case. */
  readonly enum?: readonly unknown[];
  /** A value with a special meaning, in lower case, such as auto. */
  readonly word?: string;
}

/** Puts one of the variable's fixed words, such as TRUE, in lower case. Any other text is unchanged. */
export function lowerCaseWord(text: string, schema: Described): string {
  const words = schema.type === "boolean" ? ["true", "false"] : (schema.enum ?? [schema.word]);
  return words.includes(text.toLowerCase()) ? text.toLowerCase() : text;
}

export function described<Schema extends TSchema>(schema: Schema, description: string): Schema & Described {
  return Object.assign(schema, { description });
}

export function orWord<Schema extends Described>(word: string, schema: Schema): Schema {
  return Object.assign(schema, { word });
}

export function integer(minimum: number, maximum: number, defaultValue: number) {
  return described(
    Type.Integer({ minimum, maximum, default: defaultValue }),
    `a whole number from ${minimum} to ${maximum}`,
  );
}

export function port(defaultValue: number) {
  return described(
    Type.Integer({ minimum: 0, maximum: 65_535, default: defaultValue }),
    "a port from 1 to 65535 (or 0 for any free one)",
  );
}

export function flag(defaultValue: boolean) {
  return described(Type.Boolean({ default: defaultValue }), "true or false");
}

export function optional(pattern: string, description: string) {
  return described(Type.Optional(Type.String({ pattern })), description);
}

export function optionalPort() {
  return described(Type.Optional(Type.Integer({ minimum: 0, maximum: 65_535 })), port(0).description);
}

/** A plugin's environment variables (node/plugins/plugin.ts). They are checked like the node's own. */
export interface PluginSettings<Variables extends TProperties, Settings> {
  readonly variables: Variables;
  /**
   * Maps a variable of an older numbering service to its Folio equivalent, optionally followed by a space and advice.
   */
  readonly formerNames: Readonly<Record<string, string>>;
  /** An older service's variables that have no equivalent, and what to tell a user who sets one. */
  readonly obsolete: { readonly names: readonly string[]; readonly why: string };
  /** @throws ConfigError */
  read(values: Static<TObject<Variables>>): Settings;
  /** The plugin's ports, keyed by the variable that sets each. An undefined port stays closed. */
  ports(settings: Settings): Readonly<Record<string, number | undefined>>;
}
