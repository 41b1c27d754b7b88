import { Type } from "typebox";
import { SequentialIDServiceService } from "../../generated/sequentialid/sequential_id.js";
import { PLAIN_CALLS, type PlainRpcName } from "../calls.js";
import type { CallPort, DescribedCall } from "../plain-call.js";
import { closed } from "../wire/request-schemas.js";
import type { Rpc, RpcName, RpcNamed } from "../wire/rpc.js";
import { messageOf, requireMessages } from "../wire/wire-fields.js";
import { requestReader } from "./request-reader.js";

/** The RPCs of all calls that are described in ../calls. */
export function plainRpcs(port: CallPort): { readonly [Name in PlainRpcName]: RpcNamed<Name> } {
  const rpcs = PLAIN_CALLS.flatMap((call) =>
    call.rpc === undefined ? [] : [[call.rpc, plainRpc(call.rpc, call, port)]],
  );
  // Their messages have these fields: that is looked at below.
  return Object.fromEntries(rpcs);
}

function plainRpc(rpc: RpcName, call: DescribedCall, port: CallPort): Rpc<object, unknown> {
  const { access, fields, answer, isForHeld } = call;
  const empty = Object(SequentialIDServiceService[rpc].responseDeserialize(Buffer.alloc(0)));
  // gRPC responses may omit the prefix, which the caller sent itself.
  const answerFields = Object.keys(Object(answer).properties).filter((name) => name !== "prefix" || "prefix" in empty);
  requireMessages(rpc, { request: Object.keys(fields), response: answerFields });
  const read = requestReader(Type.Object(fields, closed));
  return {
    access,
    ...(isForHeld === true ? { isForHeld } : {}),
    run: async (request, { caller, proposeOptions: proposing, hasLeft }) => {
      const done = await call.carryOut(read(request), { port, caller, proposing, reading: { hasLeft } });
      // What is absent from the answer has the message's own empty value.
      return { ...empty, ...Object(messageOf(done)) };
    },
  };
}
