/** Generates lives (random histories) in which a key that is restricted to one site settles every site's numbers. */
import fc from "fast-check";
import type { Command } from "../../../src/sequence/command.js";
import { CLUSTER_STEPS, commandSteps, type Life, type Scene, SEQUENCE_STEPS, type Step } from "./generator.js";
import { DRAWN_SITE_LEVEL, namedDraw, TILL } from "./reference/site-keys.js";
import { type Fields, pick } from "./values.js";

const { draw, retry, release, confirm } = SEQUENCE_STEPS;
const FIELDS = { prefix: pick(0), key: pick(""), document: pick(""), count: pick(1, 1, 2), place: pick("HQ", "B") };
const AS_TILL = { ...FIELDS, principal: fc.constant(TILL.name as Fields["principal"]) };

const makeKey = { administer: { ...CLUSTER_STEPS.administer, parameters: fc.constant({ which: 4 }) } };
const step: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps({ draw, release, retry: { ...retry, weight: 16 } }, FIELDS),
  ...commandSteps({ release: { ...release, weight: 16 }, confirm, void: SEQUENCE_STEPS.void }, AS_TILL),
  { weight: 4, arbitrary: fc.record({ does: pick("raiseLevel" as const, "restart" as const) }) },
);

export function siteLives(levels: readonly number[]): fc.Arbitrary<Life> {
  return fc.record({
    level: pick(Math.max(...levels), DRAWN_SITE_LEVEL - 1),
    usesRest: pick(false),
    definition: fc.record({
      template: pick("{SITE}-{SEQ}"),
      gapPolicy: pick("reuse"),
      scope: pick("global", "global", "site"),
    }),
    skipped: fc.constant([]),
    steps: fc
      .tuple(fc.oneof(...commandSteps(makeKey, AS_TILL)), fc.array(step, { minLength: 20, maxLength: 50 }))
      .map((steps) => steps.flat()),
  });
}

/** Adds the till's key to its commands, and what the API would look up. A retry keeps its outdated lookup. */
export function withSiteKey(command: Command | undefined, { books }: Scene): Command | undefined {
  if (command?.provenance.principal !== TILL.name || command.provenance.keyId !== undefined) return command;
  if (command.kind === "changeKey") return { ...command, limits: { sites: [TILL.site] } };
  if (command.kind !== "confirm" && command.kind !== "release" && command.kind !== "void") return command;
  const holding = namedDraw(books, command);
  if (holding === undefined || !books.keyHolders.has(TILL.name)) return undefined;
  const provenance = { ...command.provenance, keyId: TILL.keyId };
  const drawnSite = books.level >= DRAWN_SITE_LEVEL ? holding.scope.site : undefined;
  return { ...command, provenance, messageId: holding.drawId, drawnSite };
}
