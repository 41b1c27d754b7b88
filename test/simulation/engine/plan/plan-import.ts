import { CRASH } from "../../faults/crash.js";
import { IMPORTED } from "../../operations/prefixes.js";
import { TAKE_OVER } from "../../operations/take-over.js";
import type { Random } from "../random.js";
import type { FaultStep, OperationStep } from "./plan.js";

const CLIENTS = 6;
const ATTEMPTS_MAX = 4;
const PARTS_MAX = 12;
const SENT_MAX = 3;
const STRAYS_MAX = 6;
const DRAWS_MAX = 8;

interface ImportContext {
  readonly nodeCount: number;
  readonly chaosMs: number;
  readonly epochMs: number;
  readonly faults: readonly FaultStep[];
}

/**
 * The list of an old system, part by part, sent again from its beginning as somebody does whose import broke off; where a leader
 * is to die, that is in the middle of it. Who draws before its end makes the rest come too late.
 */
export function planImports(random: Random, context: ImportContext): Omit<OperationStep, "id">[] {
  return IMPORTED.flatMap((prefix) => planImport(random, prefix, context));
}

function planImport(random: Random, prefix: string, context: ImportContext): Omit<OperationStep, "id">[] {
  const { nodeCount, chaosMs, epochMs, faults } = context;
  const call = (atMs: number, settings: OperationStep["settings"]): Omit<OperationStep, "id"> => ({
    atMs: Math.min(atMs, chaosMs - 1),
    client: random.integer(1, CLIENTS),
    node: random.integer(1, nodeCount),
    attemptsMax: ATTEMPTS_MAX,
    deadlineMs: random.between(300, 3000),
    kind: TAKE_OVER.name,
    prefix,
    key: "",
    settings,
  });
  const parts = planParts(random);
  const deaths = faults.filter(({ kind, settings }) => kind === CRASH.name && settings["target"] === "leader");
  const death = deaths.length === 0 ? undefined : random.pick(deaths).atMs;
  let atMs = death === undefined ? random.between(1500, chaosMs / 2) : Math.max(1200, death - random.between(0, 300));
  // Whoever comes first only sees to it that the sequence is there (test/simulation/engine/setup.ts).
  const calls = [call(atMs - random.between(400, 1000), { ...parts[0] })];
  for (let sent = random.integer(2, SENT_MAX); sent > 0; sent--) {
    for (const part of parts) {
      calls.push(call(atMs, part));
      atMs += random.between(20, 200);
    }
    atMs += random.between(100, 3000);
  }
  for (let stray = random.integer(0, STRAYS_MAX); stray > 0; stray--) {
    calls.push(call(random.between(1000, chaosMs), TAKE_OVER.plan(random, { prefix, epochMs })));
  }
  const isTooEarly = random.chance(0.2);
  for (let draw = random.integer(1, DRAWS_MAX); draw > 0; draw--) {
    const drawnAtMs = random.between(isTooEarly ? 1000 : Math.min(atMs, chaosMs - 1), chaosMs);
    // Whoever got no answer does not draw again: he could not tell.
    calls.push({ ...call(drawnAtMs, { does: "draw", count: random.integer(1, 4) }), attemptsMax: 1 });
  }
  return calls;
}

/** Each follows the one before, or leaves a gap that the old system had; some are one document's. */
function planParts(random: Random): OperationStep["settings"][] {
  const parts: OperationStep["settings"][] = [];
  let last = 0;
  for (let place = random.integer(2, PARTS_MAX); place > 0; place--) {
    const count = random.integer(1, 25);
    const first = last + 1 + (random.chance(0.2) ? random.integer(1, 5) : 0);
    const documentRef = random.chance(0.3) ? `invoice-${first}` : "";
    parts.push({ does: "takeOver", first, count, documentRef, ...(last === 0 ? {} : { behind: last }) });
    last = first + count - 1;
  }
  return parts;
}
