import { SequentialIDServiceService } from "../../generated/sequentialid/sequential_id.js";
import { invariant } from "../../lib/assert.js";
import { safeNumber } from "../schema/grpc-validators.js";
import { snakeCase } from "../schema/problem.js";
import type { RpcName } from "./rpc.js";

/** Between the messages of gRPC and the JSON of REST, for calls that have the same fields on both edges. */

/** A field that only one edge knows would be lost at the other, in silence. */
export function requireMessages(
  rpc: RpcName,
  names: { readonly request: readonly string[]; readonly response: readonly string[] },
): void {
  const { requestDeserialize, responseDeserialize } = SequentialIDServiceService[rpc];
  const nothing = Buffer.alloc(0);
  const messages = { request: requestDeserialize(nothing), response: responseDeserialize(nothing) };
  for (const part of ["request", "response"] as const) {
    const [inMessage, here] = [Object.keys(messages[part]).map(snakeCase).sort(), [...names[part]].sort()];
    invariant(
      inMessage.join() === here.join(),
      () => `the ${part} of ${rpc} has the fields ${here.join(", ")}, and not ${inMessage.join(", ")}`,
    );
  }
}

/** A message's fields as JSON has them; what proto3 leaves out is absent. */
export function fieldsOf(message: object, names: readonly string[]): Readonly<Record<string, unknown>> {
  const values = new Map(Object.entries(message).map(([name, value]) => [snakeCase(name), value]));
  const given = names.flatMap((name) => {
    const value = values.get(name);
    return value === undefined || value === "" ? [] : [[name, plainOf(value, name)]];
  });
  return Object.fromEntries(given);
}

function plainOf(value: unknown, name: string): unknown {
  if (typeof value === "bigint") return safeNumber(value, name);
  if (!Array.isArray(value)) return value;
  return value.map((item) => (typeof item === "object" ? fieldsOf(item, Object.keys(item).map(snakeCase)) : item));
}

/** An answer as a message: all its numbers are int64. */
export function messageOf(answer: unknown): unknown {
  if (typeof answer === "number") return BigInt(answer);
  if (Array.isArray(answer)) return answer.map(messageOf);
  if (typeof answer !== "object") return answer;
  if (answer === null) return undefined;
  return Object.fromEntries(Object.entries(answer).map(([name, value]) => [camelCase(name), messageOf(value)]));
}

function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
