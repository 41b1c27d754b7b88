import { rejectsLastNumbers } from "../../lib/older-phrases.js";

/** Sends an import's call with `last_numbers`, or without them to a node before 0.11.0, which rejects the field. */
export async function withLastNumbers<Result>(
  lastNumbers: readonly string[],
  send: (fields: { readonly last_numbers?: readonly string[] }) => Promise<Result>,
): Promise<Result> {
  if (lastNumbers.length === 0) return send({});
  return send({ last_numbers: lastNumbers }).catch((error: Error & { readonly code?: string }) =>
    error.code === "VALIDATION_ERROR" && rejectsLastNumbers(error.message) ? send({}) : Promise.reject(error),
  );
}
