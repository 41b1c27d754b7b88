import type { Provenance } from "../../sequence/command.js";
import { formatCivilDate } from "../../sequence/definition/civil-date.js";
import { declaresUnused } from "../../sequence/definition-checks/profiles.js";
import { placeReader } from "../../sequence/draws/locate-number.js";
import { FILL_LEVEL } from "../../sequence/slots/fills.js";
import { scopeKeyOf } from "../../sequence/state/series-identity.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { expectAnswer, expectResult } from "../endpoint/results.js";
import { toImportCommands } from "../import/parse-numbers.js";
import { requestScope } from "../schema/caller.js";
import type { NumberFields } from "./resolve-number.js";

/**
 * Where unused numbers have to be declared, a gap of an imported list can be released or voided like a drawn number. That takes
 * importing it first. If the call fails in between, its retry finds the number and completes.
 *
 * @returns false if the number is no such gap
 */
export async function importUnused(
  request: NumberFields,
  backend: Backend,
  provenance: Provenance,
  options: ProposeOptions | undefined,
): Promise<boolean> {
  const { prefix = "", reason = "", period = "", message_id: messageId = "" } = request;
  // Such a gap has neither a period nor a draw.
  if (period !== "" || messageId !== "" || backend.cluster().level < FILL_LEVEL) return false;
  const { answer: known } = await backend.query({ kind: "definition", prefix }, "local");
  if (known.kind !== "definition" || !declaresUnused(known.definition)) return false;
  const { definition } = known;
  const read = placeReader(definition)(request.full_number ?? "");
  const counter = read?.counter ?? request.counter;
  if (counter === undefined) return false;
  const scopeKey = read?.place.scopeKey ?? scopeKeyOf(definition.scope, requestScope(request));
  const gapAt = async (epoch: number) => {
    const after = { period, scopeKey, epoch, counter: counter - 1 };
    const { answer } = await backend.query(
      { kind: "gaps", prefix, after, limit: 1, states: ["skipped"] },
      "linearizable",
    );
    return expectAnswer(answer, "gaps", prefix).gaps[0];
  };
  let gap = await gapAt(0);
  if (gap !== undefined && gap.epoch > 0) gap = await gapAt(gap.epoch);
  if (gap?.first !== counter || gap.scopeKey !== scopeKey) return false;
  if (gap.listedOn === undefined || gap.numbers === undefined) return false;
  const listed = {
    full_number: request.full_number ?? gap.numbers.first,
    document_date: formatCivilDate(gap.listedOn),
  };
  const field = () => (read === undefined ? "counter" : "full_number");
  for (const number of toImportCommands(definition, [listed], field)) {
    expectResult(
      await backend.propose({ kind: "takeOver", prefix, reason, provenance, ...number }, options),
      "takenOver",
      field,
    );
  }
  return true;
}
