import { PREFIXES_COMPARED_MAX, type PrefixInUse, type Typo, typosAmong } from "../../sequence/public/advice.js";
import { ANY, tenantOf, withTenant } from "../../sequence/public/names.js";
import type { Api } from "../api-calls/calls.js";
import { errorCode } from "../api-calls/errors.js";
import { items } from "../api-calls/pages.js";
import { type Finding, unchecked } from "./finding.js";

/**
 * Finds the sequences that a draw created and whose prefix looks like a typo for another one.
 * @param planned checks only this prefix, as if a draw had just created it
 */
export async function readTypos(reader: Api, planned?: string): Promise<readonly Typo[]> {
  const inUse: PrefixInUse[] = [];
  const tenant = tenantOf(planned ?? "");
  const sequences = items(reader, "listSequences", { prefix: tenant === "" ? undefined : withTenant(tenant, ANY) });
  // `explicit` is true if a person defined the sequence, and false if a draw created it.
  for await (const { prefix, explicit, created_at: createdAt } of sequences) {
    if (inUse.push({ prefix, explicit, createdAt: Date.parse(createdAt) }) >= PREFIXES_COMPARED_MAX) break;
  }
  if (planned === undefined) return typosAmong(inUse, inUse);
  return typosAmong([{ prefix: planned, explicit: false, createdAt: Number.POSITIVE_INFINITY }], inUse);
}

/**
 * Finds the sequences that could issue each other's numbers, unless that was allowed.
 * @param reported the error codes that the caller reports itself
 */
export function readOverlaps(reader: Api, reported: readonly string[] = []): Promise<readonly Finding[]> {
  return findOverlaps(reader).catch((error: unknown) =>
    reported.includes(errorCode(error)) ? [] : [unchecked("for overlaps", error)],
  );
}

async function findOverlaps(reader: Api): Promise<readonly Finding[]> {
  const { overlaps, complete } = await reader.call("listOverlaps", {});
  const findings = overlaps.map(({ prefixes: [first, second], full_number: fullNumber }) => ({
    about: `sequences ${first} and ${second}`,
    problem: `both could issue numbers such as ${fullNumber}, in their current or earlier formats`,
    remedy: `change the format of one sequence, or allow the overlap with folio config set ${second} --allow-overlap`,
  }));
  if (complete) return findings;
  const problem = "too many sequences have similar prefixes to list every overlap";
  return [...findings, { about: "the cluster", problem, remedy: "resolve the listed overlaps, then check again" }];
}
