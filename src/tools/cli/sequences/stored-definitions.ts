import { ANY, localName, sortKey, tenantOf, withTenant } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { unless } from "../../api-calls/errors.js";
import { PAGE } from "../../api-calls/pages.js";
import type { Definition } from "../../api-calls/responses.js";

/** A key that is limited to some sequences may be unable to read a shared definition, or its copies. */
export const UNREADABLE = ["NOT_FOUND", "FORBIDDEN"];

/** Up to this many definitions are read one by one. */
export const SINGLE_READS_MAX = 5;

/** Reads many definitions in few calls, since the key may have a rate limit. Missing and unreadable ones are left out. */
export async function readDefinitions(client: Api, prefixes: readonly string[]): Promise<Map<string, Definition>> {
  const distinct = [...new Set(prefixes)];
  const [plain, ofTenants] = [distinct.filter((one) => !tenantOf(one)), distinct.filter(tenantOf)];
  const found = [...(await readGroup(client, plain)), ...(await readGroup(client, ofTenants))];
  return new Map(found.map((definition) => [definition.prefix, definition]));
}

async function readGroup(client: Api, prefixes: readonly string[]): Promise<readonly Definition[]> {
  const common = ([first = "", ...others]: readonly string[]) => (others.every((one) => one === first) ? first : ANY);
  const pattern = withTenant(common(prefixes.map(tenantOf)), common(prefixes.map(localName)));
  const wanted = new Set(prefixes);
  const found: Definition[] = [];
  let pending = prefixes;
  let after: string | undefined;
  // In a very large cluster, the pages could take more calls than they save.
  for (let pagesRead = 0; pending.length > Math.max(SINGLE_READS_MAX, pagesRead); pagesRead++) {
    const page = await unless(UNREADABLE, client.call("listSequences", { prefix: pattern, after, limit: PAGE }));
    if (page === undefined) break;
    const { sequences, next } = page;
    found.push(...sequences.filter(({ prefix }) => wanted.has(prefix)));
    if (next === null) return found;
    pending = pending.filter((prefix) => sortKey(prefix) > sortKey(next));
    after = next;
  }
  for (const prefix of pending) {
    const definition = await unless(UNREADABLE, client.call("getDefinition", { prefix }));
    if (definition !== undefined) found.push(definition);
  }
  return found;
}
