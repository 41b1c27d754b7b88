import { readNumber } from "../../../sequence/public/formats.js";
import { tryDefinitions } from "../../../sequence/public/queries.js";
import { noticeOr } from "../endpoint/after-commit.js";
import type { EndpointContext } from "../endpoint/context.js";
import { requestProvenance } from "../schema/caller.js";
import { Problem } from "../schema/problem.js";

interface Move {
  readonly prefix: string;
  readonly newValue: number;
}

/** Rethrows a reset's error. If the operator tried to restart a counter that the yearly rule would restart, it says so. */
export async function offerYearlyRule(error: unknown, move: Move, context: EndpointContext): Promise<never> {
  if (!(error instanceof Problem) || error.code !== "CONFLICT") throw error;
  if (!(await noticeOr(false, wouldRestart(move, context)))) throw error;
  const message = `${error.message}. To restart the counter now and every year, you need no reset: run folio config set ${move.prefix} --reset-rule yearly`;
  const errors = error.errors.map((one) => ({ ...one, expected: message, message }));
  throw new Problem(error.code, message, { kind: error.kind, errors });
}

/** Tries the change, because it only helps if the format shows the year, and this year has no number yet. */
async function wouldRestart({ prefix, newValue }: Move, { backend, caller, writeOptions }: EndpointContext) {
  const provenance = requestProvenance({}, caller);
  const command = { kind: "configure", provenance, prefix, change: { resetRule: "yearly" }, ifAbsent: false } as const;
  const [outcome] = (await backend.query(tryDefinitions, [command], "local", writeOptions)).answer;
  const next = outcome?.nextNumbers[0];
  if (outcome?.before?.resetRule !== "never" || outcome.result.kind === "refused" || next === undefined) return false;
  const { definition } = outcome.result;
  return newValue <= definition.start && readNumber(definition, next)?.counter === definition.start;
}
