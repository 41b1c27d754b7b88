/** Methods by URL pattern, such as /api/v1/next/:prefix. */
export type Calls = ReadonlyMap<string, ReadonlySet<string>>;

/**
 * Suggests the route that a request with a wrong path or method most likely meant, in words. It ignores slashes, letter
 * case and /api/v1, and allows for a field in the path instead of the body or vice versa.
 * @returns undefined if no route is close
 */
export function suggestRoute(method: string, path: string, calls: Calls): string | undefined {
  const given = partsOf(path);
  if (given.length === 0) return undefined;
  const takes = (pattern: string) => calls.get(pattern)?.has(method) === true;
  const near = [...calls.keys()].filter((pattern) => fits(partsOf(pattern), given));
  const same = near.find(takes);
  if (same !== undefined) return `${method} ${filled(same, given)}`;
  const inBody = near
    .map(withoutName)
    .find((shorter) => method === "POST" && shorter !== undefined && takes(shorter.url));
  if (inBody !== undefined) return `${method} ${inBody.url} with the ${inBody.name} in its body`;
  const inPath = [...calls.keys()].find((pattern) => {
    const shorter = withoutName(pattern);
    return shorter !== undefined && takes(pattern) && fits(partsOf(shorter.url), given);
  });
  return inPath === undefined ? undefined : `${method} ${inPath}`;
}

/** Splits /next/:prefix into /next and prefix; undefined if the pattern doesn't end in a parameter. */
function withoutName(pattern: string): { readonly url: string; readonly name: string } | undefined {
  const { url, name } = /^(?<url>.+)\/:(?<name>\w+)$/.exec(pattern)?.groups ?? {};
  return url === undefined || name === undefined ? undefined : { url, name };
}

const VERSION = /^(api|v[0-9]+)$/i;

/** The segments of a path, without a leading /api/v1. */
function partsOf(path: string): readonly string[] {
  const parts = path.split("/").filter((part) => part !== "");
  const first = parts.findIndex((part) => !VERSION.test(part));
  return first < 0 ? [] : parts.slice(first);
}

function fits(wanted: readonly string[], given: readonly string[]): boolean {
  const isSame = (part: string, place: number) => part.startsWith(":") || part === given[place]?.toLowerCase();
  return wanted.length === given.length && wanted.every(isSame);
}

/** Fills a pattern's parameters with the request's segments. */
function filled(pattern: string, given: readonly string[]): string {
  const parts = pattern.split("/");
  const before = parts.length - given.length;
  return parts.map((part, place) => (part.startsWith(":") ? given[place - before] : part)).join("/");
}
