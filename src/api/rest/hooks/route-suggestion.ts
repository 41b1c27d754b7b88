/** Methods by URL pattern, such as /api/v1/next/:prefix. */
export type Calls = ReadonlyMap<string, ReadonlySet<string>>;

/**
 * Suggests the route that a request with a wrong path or method most likely meant, in words. It ignores slashes, letter
 * case and /api/v1, and allows for a field in the path instead of the body or vice versa.
 * @returns undefined if no route is close
 */
export function suggestRoute(method: string, path: string, calls: Calls): string | undefined {
  const segments = pathSegments(path);
  if (segments.length === 0) return undefined;
  const allows = (pattern: string) => calls.get(pattern)?.has(method) === true;
  const near = [...calls.keys()].filter((pattern) => fits(pathSegments(pattern), segments));
  const same = near.find(allows);
  if (same !== undefined) return `${method} ${filled(same, segments)}`;
  const inBody = near
    .map(withoutName)
    .find((shorter) => method === "POST" && shorter !== undefined && allows(shorter.url));
  if (inBody !== undefined) return `${method} ${inBody.url} with the ${inBody.name} in its body`;
  const inPath = [...calls.keys()].find((pattern) => {
    const shorter = withoutName(pattern);
    return shorter !== undefined && allows(pattern) && fits(pathSegments(shorter.url), segments);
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
function pathSegments(path: string): readonly string[] {
  const parts = path.split("/").filter((part) => part !== "");
  const first = parts.findIndex((part) => !VERSION.test(part));
  return first < 0 ? [] : parts.slice(first);
}

function fits(wanted: readonly string[], segments: readonly string[]): boolean {
  const isSame = (part: string, index: number) => part.startsWith(":") || part === segments[index]?.toLowerCase();
  return wanted.length === segments.length && wanted.every(isSame);
}

/** Fills a pattern's parameters with the request's segments. */
function filled(pattern: string, segments: readonly string[]): string {
  const parts = pattern.split("/");
  const before = parts.length - segments.length;
  return parts.map((part, index) => (part.startsWith(":") ? segments[index - before] : part)).join("/");
}
