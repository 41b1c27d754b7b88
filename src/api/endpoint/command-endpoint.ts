import type { Static, TObject, TProperties, TSchema } from "typebox";
import type { Command, CommandResult, Provenance } from "../../sequence/command.js";
import type { Refused } from "../../sequence/result.js";
import { authorFieldsOf } from "../rest/request-context.js";
import { provenance } from "../schema/caller.js";
import { prefixField } from "../schema/fields.js";
import { snakeCase } from "../schema/problem.js";
import { authorProperties } from "../schema/requests.js";
import type { Endpoint, PlainCall } from "./endpoint.js";
import type { DrawAnswers } from "./number-formatter.js";
import { resultOf } from "./results.js";
import type { RpcName } from "./rpc.js";

type ResultKind = Exclude<CommandResult, Refused>["kind"];

/** A command about one sequence: what every new one should be. */
interface PlainCommand<
  Name extends RpcName,
  Fields extends TProperties,
  Kind extends ResultKind,
  Answer extends TSchema,
> extends Omit<PlainCall<Name, Fields, Answer>, "name" | "handler"> {
  /** The route is named after it, too. */
  readonly rpc: Name;
  /** Beside the prefix and who asks. */
  readonly fields: Fields;
  command(
    fields: Static<TObject<Fields>>,
    about: { readonly prefix: string; readonly provenance: Provenance },
  ): Command;
  readonly result: Kind;
  answerOf(result: Extract<CommandResult, { readonly kind: Kind }>, answers: DrawAnswers): Static<Answer>;
}

/** The call that gives it. */
export function plainCommand<
  Name extends RpcName,
  Fields extends TProperties,
  Kind extends ResultKind,
  Answer extends TSchema,
>({ command, result, answerOf, ...plain }: PlainCommand<Name, Fields, Kind, Answer>): Endpoint<Name> {
  return {
    ...plain,
    name: plain.rpc,
    fields: { prefix: prefixField, ...plain.fields, ...authorProperties },
    handler: async (given, { port, caller, proposing }) => {
      const { prefix } = given as { readonly prefix: string };
      const about = { prefix, provenance: provenance(authorFieldsOf(given), caller) };
      const proposed = await port.backend.propose(command(given as Static<TObject<Fields>>, about), proposing);
      return answerOf(resultOf(proposed, result, snakeCase), port.answers);
    },
  };
}
