import { PREFIXES_COMPARED_MAX, type PrefixInUse, type Typo, typosAmong } from "../../sequence/prefix-typos.js";
import type { Reader } from "../audit-reader.js";
import { list, property } from "../json.js";

const PAGE_LIMIT = 1000;

/** @param planned a prefix to check as if a draw had just created it */
export async function readTypos(reader: Reader, planned?: string): Promise<readonly Typo[]> {
  const inUse: PrefixInUse[] = [];
  let after: string | undefined;
  do {
    const query = { after, limit: PAGE_LIMIT };
    const page = await reader.call({ method: "GET", path: "/sequences", query, repeatability: "read" });
    for (const { prefix, explicit, created_at: createdAt } of list(page, "sequences").map(Object)) {
      inUse.push({ prefix, explicit, createdAt: Date.parse(createdAt) });
    }
    const next = property(page, "next");
    after = typeof next === "string" ? next : undefined;
  } while (after !== undefined && inUse.length < PREFIXES_COMPARED_MAX);
  if (planned === undefined) return typosAmong(inUse, inUse);
  return typosAmong([{ prefix: planned, explicit: false, createdAt: Number.POSITIVE_INFINITY }], inUse);
}
