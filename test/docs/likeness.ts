/**
 * Compares a page's sample output with the real one, ignoring numbers, times and new fields; undefined if they match.
 */
export function difference(shown: string, output: string): string | undefined {
  if (shown === "" || /…|\.\.\./.test(shown)) return undefined;
  const [wanted, given] = [jsonIn(shown), jsonIn(output)];
  if (wanted !== undefined) {
    const found = namesIn(given);
    const absent = [...namesIn(wanted)].filter((name) => !found.has(name));
    return absent.length === 0 ? undefined : `the answer has no ${absent.join(", ")}`;
  }
  const lines = new Set(output.split("\n").map(normalized));
  const absent = shown.split("\n").find((line) => !lines.has(normalized(line)));
  return absent === undefined ? undefined : `nothing like this came: ${absent}`;
}

/** Parses the JSON body, which may follow headers. */
function jsonIn(text: string): unknown {
  const start = /^\{/m.exec(text)?.index;
  return start === undefined ? undefined : JSON.parse(text.slice(start));
}

/** Names of all fields, as paths. */
function namesIn(value: unknown, path = ""): ReadonlySet<string> {
  if (Array.isArray(value)) return new Set(value.flatMap((each) => [...namesIn(each, `${path}[]`)]));
  if (typeof value !== "object" || value === null) return new Set();
  return new Set(
    Object.entries(value).flatMap(([name, field]) => [`${path}.${name}`, ...namesIn(field, `${path}.${name}`)]),
  );
}

/** Every node generates its own signing key. */
export function withoutSigningKeys(text: string): string {
  return text.replace(/MCow\S{55}=/g, "KEY");
}

function normalized(line: string): string {
  return withoutSigningKeys(line)
    .replace(/[0-9a-f]{32}/g, "id")
    .replace(/\d+/g, "0")
    .replace(/─+/g, "─")
    .replace(/ +/g, " ")
    .trim();
}
