import { zoneAdvice } from "../../../sequence/public/advice.js";
import { isAbsent, readDefinition } from "../../../sequence/public/queries.js";
import type { Command, CommandResult, Draw, Refused } from "../../../sequence/public/requests.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { noticeOr } from "./after-commit.js";

type Proposer = Pick<Backend, "propose" | "query" | "cluster">;

/**
 * Proposes a command, and says so if a time zone may be why its date is rejected. That is looked up after apply, because
 * the values of a rejection's message are stored in the journal, and can't change.
 */
export function proposeWithZoneAdvice(
  backend: Proposer,
  command: Command,
  options?: ProposeOptions,
): Promise<CommandResult> {
  const proposed = backend.propose(command, options);
  if ((command.kind !== "draw" && command.kind !== "reserve") || command.documentDate === "") return proposed;
  return proposed.then<CommandResult>((result) =>
    result.kind === "refused" && result.code === "VALIDATION_ERROR" && result.field === "documentDate"
      ? noticeOr(result, explain(backend, result, command, options))
      : result,
  );
}

async function explain(
  backend: Proposer,
  refusal: Refused,
  { prefix, documentDate }: Pick<Draw, "prefix" | "documentDate">,
  options?: ProposeOptions,
): Promise<Refused> {
  const { answer } = await backend.query(readDefinition, { prefix }, "local", options);
  const definition = isAbsent(answer) ? answer.copy : answer.definition;
  const advice = definition && zoneAdvice(definition, documentDate, Date.now() + backend.cluster().timeAheadMs);
  return advice ? { ...refusal, detail: advice } : refusal;
}
