import { Metadata, type ServiceError, status } from "@grpc/grpc-js";
import { errorText } from "../../../lib/thrown.js";
import { decodeChangeReply, decodeDescription, encodeChangeRequest } from "../codec/membership.js";
import { DIALLER_OPTIONS, PEER_SERVICE } from "../protocol.js";
import {
  type ChangeMembersReply,
  type ChangeMembersRequest,
  type Description,
  PeerCallFailure,
  type PeerCalls,
} from "../transport.js";
import { describeConnectionError, wasAccepted } from "./connection-errors.js";
import { type PeerSecurity, PLAIN_PEERS } from "./tls.js";

type AdminMethod = (typeof PEER_SERVICE)["changeMembers" | "describe"];

/** The errors of grpc-js that mean that the request never left this node. */
const NEVER_SENT = /^(No connection established|Name resolution failed)/;
/** The statuses with which the other node says that it did nothing. */
const REJECTIONS: ReadonlySet<status> = new Set([
  status.INVALID_ARGUMENT,
  status.FAILED_PRECONDITION,
  status.RESOURCE_EXHAUSTED,
  status.ABORTED,
]);

/** Calls nodes by address. Each call has its own channel, so names are resolved every time. */
export class PeerClient implements PeerCalls {
  readonly #security: PeerSecurity;

  constructor(security = PLAIN_PEERS) {
    this.#security = security;
  }

  async changeMembers(address: string, request: ChangeMembersRequest, deadlineMs: number): Promise<ChangeMembersReply> {
    const call = { address, deadlineMs, method: PEER_SERVICE.changeMembers, bytes: encodeChangeRequest(request) };
    return this.#call(call, decodeChangeReply);
  }

  async describe(address: string, deadlineMs: number): Promise<Description> {
    const call = { address, deadlineMs, method: PEER_SERVICE.describe, bytes: Buffer.alloc(0) };
    return this.#call(call, decodeDescription);
  }

  #call<Reply>(
    call: {
      readonly address: string;
      readonly deadlineMs: number;
      readonly method: AdminMethod;
      readonly bytes: Buffer;
    },
    decode: (bytes: Uint8Array) => Reply,
  ): Promise<Reply> {
    const { address, deadlineMs, method, bytes } = call;
    const { path, requestSerialize, responseDeserialize } = method;
    return new Promise<Reply>((resolve, reject) => {
      const client = this.#security.open(address, DIALLER_OPTIONS);
      const options = { deadline: Date.now() + deadlineMs };
      const onReply = (error: ServiceError | null, reply?: Buffer): void => {
        client.close();
        // While a cluster switches to TLS, a failure makes the next call to this address try the other mode.
        this.#security.tried(address, !isNeverSent(error));
        if (error !== null) this.#security.failed(address, error.details);
        if (error !== null || reply === undefined) {
          reject(toCallFailure(address, deadlineMs, error));
          return;
        }
        try {
          resolve(decode(reply));
        } catch (unreadable) {
          const details = errorText(unreadable);
          reject(
            new PeerCallFailure("unanswered", `${address} sent a response that this version cannot read: ${details}`),
          );
        }
      };
      client.makeUnaryRequest(path, requestSerialize, responseDeserialize, bytes, new Metadata(), options, onReply);
    });
  }
}

function isNeverSent(error: ServiceError | null): boolean {
  return error?.code === status.UNAVAILABLE && NEVER_SENT.test(error.details);
}

function toCallFailure(address: string, deadlineMs: number, error: ServiceError | null): PeerCallFailure {
  const details = error?.details ?? "no response";
  if (error?.code === status.DEADLINE_EXCEEDED) {
    return new PeerCallFailure("unanswered", `${address} did not respond within ${deadlineMs} ms`);
  }
  if (isNeverSent(error)) {
    const message = `${address} cannot be reached: ${describeConnectionError(details)}`;
    return new PeerCallFailure("unreachable", message, wasAccepted(details));
  }
  if (error?.code === status.UNIMPLEMENTED) {
    const what = "the method is not implemented, so this is not a peer port or the node runs an older version";
    return new PeerCallFailure("refused", `${address} rejected the request: ${what}`);
  }
  if (error !== null && REJECTIONS.has(error.code)) {
    return new PeerCallFailure("refused", `${address} rejected the request: ${details}`);
  }
  return new PeerCallFailure("unanswered", `${address} disconnected before it responded: ${details}`, true);
}
