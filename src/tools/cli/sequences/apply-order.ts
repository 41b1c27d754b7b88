import { localName, tenantOf } from "../../../sequence/public/names.js";
import { FILE_BYTES_MAX, SEQUENCES_MAX } from "../../../server/public/basics.js";
import type { Api } from "../../api-calls/calls.js";
import { property } from "../../api-calls/json.js";
import type { Planned } from "../../api-calls/responses.js";
import { type Change, planFor } from "./changes.js";

// A cluster checks each definition against those before it, but the order of a file must not matter.

export interface Step extends Change {
  readonly planned: Planned;
}

/** Each attempt after the second resolves one more link in a chain of sequences that take over each other's formats. */
const ATTEMPTS_MAX = 20;

/**
 * Plans the changes in an order that the cluster accepts, preferably the given one. If it finds none, it returns the
 * plan with the fewest rejections.
 * @param followers the copies that must change before their shared definition (copies.ts)
 */
export async function planInOrder(client: Api, changes: readonly Change[], followers: ReadonlySet<string> = new Set()) {
  const plan = (order: readonly Change[]) => planSteps(client, aroundShared(order, followers));
  const given = await plan(changes);
  if (!given.some(({ planned }) => planned.code === "CONFLICT")) return given;
  let best = await plan([...changes].sort((a, b) => rank(a) - rank(b)));
  for (let attempt = 2; attempt < ATTEMPTS_MAX && best.some(isRejected); attempt++) {
    const next = await plan([...best.filter((step) => !isRejected(step)), ...best.filter(isRejected)]);
    if (rejections(next) >= rejections(best)) break;
    best = next;
  }
  return rejections(best) < rejections(given) ? best : given;
}

/** There may be more copies than one plan can hold. */
export async function planInBatches(client: Api, changes: readonly Change[]): Promise<readonly Step[]> {
  const bytesMax = changes.reduce((most, change) => Math.max(most, Buffer.byteLength(JSON.stringify(change))), 1);
  const size = Math.max(1, Math.min(SEQUENCES_MAX, Math.floor(FILE_BYTES_MAX / bytesMax)));
  const steps: Step[] = [];
  for (let at = 0; at < changes.length; at += size)
    steps.push(...(await planSteps(client, changes.slice(at, at + size))));
  return steps;
}

async function planSteps(client: Api, changes: readonly Change[]): Promise<readonly Step[]> {
  const plan = await planFor(client, changes);
  return changes.map(({ prefix, settings }, index) => ({ prefix, settings, planned: plan[index] as Planned }));
}

/** Of two sequences that overlap, the one that allows it has to come second. */
function rank({ prefix, settings }: Change): number {
  return (property(settings, "allow_overlap") === true ? 2 : 0) + (tenantOf(prefix) === "" ? 0 : 1);
}

function isRejected({ planned }: Step): boolean {
  return planned.outcome === "refused";
}

function rejections(steps: readonly Step[]): number {
  return steps.filter(isRejected).length;
}

/** Moves followers before their shared definition, and other copies after it, since a new copy starts from it. */
function aroundShared(changes: readonly Change[], followers: ReadonlySet<string>): readonly Change[] {
  const places = new Map(changes.map(({ prefix }, index) => [prefix, index]));
  const placeOf = ({ prefix }: Change) => {
    const own = places.get(prefix) ?? 0;
    const shared = places.get(localName(prefix)) ?? own;
    if (shared === own) return own;
    return followers.has(prefix) ? Math.min(own, shared - 0.25) : Math.max(own, shared + 0.25);
  };
  return [...changes].sort((a, b) => placeOf(a) - placeOf(b));
}
