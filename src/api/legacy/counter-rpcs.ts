import * as wire from "../../generated/sequential_id/sequential_id.js";
import type { Definition } from "../../sequence/definition/definition.js";
import type { Backend } from "../backend.js";
import { NumberFormatter } from "../endpoint/number-formatter.js";
import { answerOf, resultOf } from "../endpoint/results.js";
import type { Rpc } from "../endpoint/rpc.js";
import { batchCommand, drawCommand } from "../numbers/draw.js";
import { healthResponseOf } from "../numbers/status-rpc.js";
import { scopeValues } from "../schema/caller.js";
import { prefixRule } from "../schema/grpc-validators.js";
import { Problem } from "../schema/problem.js";
import { configureCommand, configuredSentence } from "../sequences/configure.js";
import { resetCommand, resetSentence } from "../sequences/reset.js";
import { expandZone } from "../sequences/zone-transitions.js";
import * as messages from "./counter-messages.js";

export const OLDER_SERVICE = "sequential_id.SequentialIDService";

export interface OlderRpcs {
  readonly getNext: Rpc<wire.GetNextRequest, wire.GetNextResponse>;
  readonly getNextBatch: Rpc<wire.GetNextBatchRequest, wire.GetNextBatchResponse>;
  readonly resetCounter: Rpc<wire.ResetCounterRequest, wire.ResetCounterResponse>;
  readonly getStatus: Rpc<wire.GetStatusRequest, wire.GetStatusResponse>;
  readonly healthCheck: Rpc<wire.HealthCheckRequest, wire.HealthCheckResponse>;
  readonly getConfig: Rpc<wire.GetConfigRequest, wire.GetConfigResponse>;
  readonly updateConfig: Rpc<wire.UpdateConfigRequest, wire.UpdateConfigResponse>;
}

/** The RPCs of sequential_id.SequentialIDService, the first definition of the service, over a backend. */
export function olderRpcs(backend: Backend, version: string): OlderRpcs {
  const formatter = new NumberFormatter();
  return {
    getNext: {
      access: "drawer",
      run: async (request, { caller, proposeOptions }) => {
        const command = drawCommand(messages.drawFieldsOf(request), caller);
        const result = await backend.propose(command, proposeOptions);
        return messages.nextResponseOf(resultOf(result, "drawn", messages.olderFieldName), formatter);
      },
    },
    getNextBatch: {
      access: "drawer",
      run: async (request, { caller, proposeOptions }) => {
        const command = batchCommand(messages.batchFieldsOf(request), caller);
        const result = await backend.propose(command, proposeOptions);
        return messages.batchResponseOf(resultOf(result, "drawn", messages.olderFieldName), formatter);
      },
    },
    resetCounter: {
      access: "operator",
      run: async (request, { caller, proposeOptions }) => {
        const command = resetCommand(messages.resetFieldsOf(request), caller);
        const done = resultOf(await backend.propose(command, proposeOptions), "reset", messages.olderFieldName);
        const [oldValue, newValue] = [BigInt(done.oldValue), BigInt(done.newValue)];
        return { success: true, message: resetSentence(done), oldValue, newValue, resetId: caller.requestId };
      },
    },
    getStatus: {
      access: "reader",
      run: async ({ prefix }) => {
        prefixRule(prefix, "prefix");
        const reading = await backend.query({ kind: "status", prefix, scope: scopeValues({}) }, "linearizable");
        return messages.statusResponseOf(answerOf(reading.answer, "status", prefix), reading.clusterHealthy);
      },
    },
    healthCheck: {
      access: "open",
      run: async ({ service }) => {
        const { status, details } = healthResponseOf(backend.cluster(), version);
        const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = wire.HealthCheckResponse_ServingStatus;
        if (service !== "" && service !== OLDER_SERVICE) return { status: SERVICE_UNKNOWN, details };
        return { status: status === 0 ? SERVING : NOT_SERVING, details };
      },
    },
    getConfig: {
      access: "reader",
      run: async ({ prefix }) => {
        prefixRule(prefix, "prefix");
        const definition = await definitionOf(backend, prefix);
        return { config: definition && messages.configOf(definition), exists: definition !== undefined };
      },
    },
    updateConfig: {
      access: "operator",
      run: async (request, { caller, proposeOptions }) => {
        const command = configureCommand(messages.configureFieldsOf(request), caller, expandZone);
        const old = await definitionOf(backend, request.prefix);
        if (old === undefined && !request.createIfNotExists) {
          throw new Problem("NOT_FOUND", `there is no ${request.prefix} yet, and create_if_not_exists is false`);
        }
        const result = await backend.propose(command, proposeOptions);
        const configured = resultOf(result, "configured", messages.olderFieldName);
        return {
          success: true,
          message: configuredSentence(configured),
          oldConfig: old && messages.configOf(old),
          newConfig: messages.configOf(configured.definition),
        };
      },
    },
  };
}

async function definitionOf(backend: Backend, prefix: string): Promise<Definition | undefined> {
  const { answer } = await backend.query({ kind: "definition", prefix }, "linearizable");
  return answer.kind === "absent" ? undefined : answerOf(answer, "definition", prefix).definition;
}
