import { randomUUID } from "node:crypto";
import { LoadBalancer } from "../../client/balancer.js";
import { FolioError } from "../../client/error.js";
import { defaultRetryLimits, withFailover } from "../../client/failover.js";
import { requireUnicode } from "../../client/fields.js";
import { Lanes } from "../../client/idempotency-lanes.js";
import type {
  Call,
  CallOptions,
  RequestOf,
  ResponseOf,
  Responses,
  RpcName,
  Transport,
} from "../../client/transport.js";
import type { Attempt, Failure } from "./in-process-rpcs.js";

/** A node that has ended never comes back. */
const LIMITS = { ...defaultRetryLimits, waitsForNodes: false };

/** How calls reach the node: in this thread, or in another one. Both throw a Failure, or a FolioError. */
export interface Channel {
  run(rpc: string, request: unknown, attempt: Attempt): Promise<unknown>;
  stream(rpc: string, request: unknown, signal: AbortSignal): AsyncGenerator<unknown, void, undefined>;
  close(): void;
}

/** Calls of a program to the node that runs in it. They are repeated as those of other programs are. */
export class InProcessTransport implements Transport {
  readonly #way: Channel;
  readonly #lanes = new Lanes();
  readonly #rotation: LoadBalancer<Channel>;

  constructor(way: Channel) {
    this.#way = way;
    this.#rotation = new LoadBalancer([way]);
  }

  async run<Name extends RpcName>(rpc: Name, request: RequestOf<Name>, call: Call): Promise<ResponseOf<Name>> {
    requireUnicode(request);
    const { requestId = randomUUID(), deadlineMs = defaultRetryLimits.deadlineMs } = call.options;
    const answered = this.#lanes.run(call.draw, request, deadlineMs, (keyed, leftMs) =>
      withFailover(this.#rotation, { ...LIMITS, deadlineMs: leftMs }, call, (way, timeoutMs) =>
        way
          .run(rpc, keyed, { requestId, timeoutMs })
          .catch((error: unknown) => Promise.reject(callerError(error, requestId))),
      ),
    );
    return (await answered) as ResponseOf<Name>;
  }

  async open<Name extends RpcName>(
    rpc: Name,
    request: RequestOf<Name>,
    { requestId = randomUUID(), signal }: CallOptions & { readonly signal?: AbortSignal },
  ): Promise<Responses<ResponseOf<Name>>> {
    requireUnicode(request);
    signal?.throwIfAborted();
    const leaving = new AbortController();
    const leave = () => leaving.abort();
    signal?.addEventListener("abort", leave, { once: true });
    const responses = this.#way.stream(rpc, request, leaving.signal);
    const failed = (error: unknown) => Promise.reject(callerError(error, requestId));
    const first = await responses.next().catch(failed);
    return {
      responses: async function* () {
        for (let next = first; next.done !== true; next = await responses.next().catch(failed)) {
          yield next.value as ResponseOf<Name>;
        }
      },
      close: () => {
        signal?.removeEventListener("abort", leave);
        leave();
      },
    };
  }

  close(): void {
    this.#rotation.close();
    this.#way.close();
  }
}

function callerError(error: unknown, requestId: string): unknown {
  if (error instanceof Error) return error;
  const { code, message, field, retryAfterMs } = error as Failure;
  return new FolioError(code, message, { field, requestId, ...(retryAfterMs === undefined ? {} : { retryAfterMs }) });
}
