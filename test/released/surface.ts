/**
 * What programs written against Folio rely on: every name with its type, place and limits. Sentences are left out, since they may be
 * rewritten at any time. A name's parts are divided by blanks or dots, and everything that a name stands below has an entry, too.
 */
export type Surface = ReadonlyMap<string, readonly Trait[]>;

/**
 * - `takes`, `gives`: types on the way in and out, as alternatives. More may be taken, fewer given.
 * - `min…`, `max…`, `oneOf`: limits of what is sent. They may be loosened.
 * - `required`: callers must give it. `always`: callers find it in every answer.
 * - all others, such as `at` (the place among others), never change; `pattern` may go away, or get further alternatives.
 */
export type Trait = `${string}=${string}` | "required" | "always";

const DIVIDER = "\t";

export function written(surface: Surface): string {
  const lines = [...surface].map(([name, traits]) => [name, ...traits].join(DIVIDER));
  return `${lines.sort().join("\n")}\n`;
}

export function read(text: string): Surface {
  const lines = text.split("\n").filter((line) => line !== "");
  return new Map(lines.map((line) => line.split(DIVIDER)).map(([name = "", ...traits]) => [name, traits as Trait[]]));
}

/** @returns what would break a program that was written against the released surface, a sentence each */
export function breaksOf(released: Surface, now: Surface): readonly string[] {
  const changed = [...released].flatMap(([name, traits]) => {
    const found = now.get(name);
    return found === undefined
      ? [`${name} is gone`]
      : changesOf(name, traits, found).map((change) => `${name} ${change}`);
  });
  const added = [...now]
    .filter(([name, traits]) => !released.has(name) && traits.includes("required") && released.has(parentOf(name)))
    .map(([name]) => `${name} is new and required`);
  return [...changed, ...added];
}

function parentOf(name: string): string {
  return name.replace(/[ .][^ .]+$/, "");
}

function changesOf(name: string, released: readonly Trait[], now: readonly Trait[]): readonly string[] {
  const before = byKey(released);
  const after = byKey(now);
  const keys = new Set([...before.keys(), ...after.keys()]);
  return [...keys].flatMap((key) => {
    const [old, found] = [before.get(key), after.get(key)];
    if (old === found || isHarmless(key, old, found)) return [];
    if (key === "type" && isWiderParameter(name, old, found)) return [];
    return [`has ${traitText(key, found)} now, and had ${traitText(key, old)}`];
  });
}

function isHarmless(key: string, old: string | undefined, now: string | undefined): boolean {
  if (key === "required") return now === undefined;
  if (key === "pattern") return now === undefined || (old !== undefined && now.startsWith(`${old}|`));
  if (key === "always") return old === undefined;
  if (key.startsWith("min")) return now === undefined || Number(now) <= Number(old);
  if (key.startsWith("max")) return now === undefined || Number(now) >= Number(old);
  if (key === "oneOf") return now === undefined || (old !== undefined && isWithin(old, now));
  if (old === undefined || now === undefined) return false;
  if (key === "takes") return isWithin(old, now);
  return key === "gives" && isWithin(now, old);
}

/** A Python method may take further types. Its name is followed by the parameter's. */
function isWiderParameter(name: string, old = "", now = ""): boolean {
  const members = (type: string) =>
    type.replace(/^Union\[([\w, ]+)\]$/, (_, all: string) => all.replaceAll(", ", " | "));
  return /\.\w+ \w+$/.test(name) && isWithin(members(old), members(now));
}

function isWithin(some: string, all: string): boolean {
  const names = all.split(" | ");
  return some.split(" | ").every((name) => names.includes(name));
}

function byKey(traits: readonly Trait[]): ReadonlyMap<string, string> {
  return new Map(
    traits.map((trait) => {
      const [key = "", ...value] = trait.split("=");
      return [key, value.join("=")];
    }),
  );
}

function traitText(key: string, value: string | undefined): string {
  if (value === undefined) return `no \`${key}\``;
  return value === "" ? `\`${key}\`` : `\`${key}=${value}\``;
}
