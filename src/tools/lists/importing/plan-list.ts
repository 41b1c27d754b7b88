import type { Api } from "../../api-calls/calls.js";
import { FORBIDDEN, unless } from "../../api-calls/errors.js";
import { findNearMisses } from "../near-misses.js";
import { hasDocumentIds, type JoinedList, lackingReasons, type ReadOptions } from "../read-files.js";
import type { Target } from "../target.js";
import { planImport } from "./plan.js";
import { withStoredSpellings } from "./stored-spellings.js";

/** Plans an import, and asks the cluster for what the plan depends on. @throws ListError */
export async function planList(client: Api, target: Target, read: JoinedList, options: ReadOptions) {
  const [definition] = target.formats;
  const list = await withStoredSpellings(client, target.config.prefix, read);
  const given = { hasDocumentIds: hasDocumentIds(list, options), lacking: lackingReasons(list, options) };
  const plan = planImport(definition, list, given);
  const ends = plan.series.flatMap(({ numbers }) => numbers.slice(-1));
  const isChecked = plan.misfits.length > 0 && options.nearMissCheck !== false;
  const nearMisses = isChecked ? await findNearMisses(client, [definition], list, ends) : plan.nearMisses;
  if (plan.tally.countOf("dates", "outside_period") === 0) {
    return nearMisses.size === 0 ? plan : planImport(definition, list, { ...given, nearMisses });
  }
  // Substitute dates must avoid closed periods. These are only fetched now, because few lists need them, and an import
  // for thousands of tenants would make the call for each one.
  const periods = await unless([...FORBIDDEN, "NOT_FOUND"], client.call("listClosings", { prefix: definition.prefix }));
  return planImport(definition, list, {
    ...given,
    nearMisses,
    calendar: { today: target.today, closings: periods?.closings ?? [] },
  });
}
