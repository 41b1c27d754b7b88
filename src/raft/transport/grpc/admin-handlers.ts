import { type handleUnaryCall, type sendUnaryData, status } from "@grpc/grpc-js";
import { errorText } from "../../../lib/thrown.js";
import { decodeChangeRequest, encodeChangeReply, encodeDescription } from "../codec/membership.js";
import type { ChangeMembersRequest, TransportEvents } from "../transport.js";

/** The limit of pending membership changes. The cluster makes one at a time anyway. */
const CHANGES_MAX = 16;

/** Tells the caller that nothing was done. */
const NOT_RUNNING = { code: status.ABORTED, details: "this node is not running" };
/** Tells the caller that the outcome is unknown: the replica already has the request, and may still carry it out. */
const STOPPING = { code: status.UNAVAILABLE, details: "the node is stopping" };

/**
 * Serves ChangeMembers and Describe, which any machine on the peer network may call. The replica is called in a
 * separate microtask, because grpc-js would swallow its exceptions.
 */
export class AdminHandlers {
  readonly #events: () => TransportEvents | undefined;
  readonly #pendingChanges = new Set<sendUnaryData<Buffer>>();

  /** @param events undefined while the transport does not run */
  constructor(events: () => TransportEvents | undefined) {
    this.#events = events;
  }

  readonly changeMembers: handleUnaryCall<Buffer, Buffer> = ({ request: bytes }, callback) => {
    const request = decodeOrReject(bytes, callback);
    if (request === undefined) return;
    if (this.#pendingChanges.size >= CHANGES_MAX) {
      const details = `${CHANGES_MAX} membership changes are already pending`;
      callback({ code: status.RESOURCE_EXHAUSTED, details });
      return;
    }
    const respond: sendUnaryData<Buffer> = (error, reply) => {
      if (this.#pendingChanges.delete(respond)) callback(error, reply);
    };
    this.#pendingChanges.add(respond);
    queueMicrotask(() => {
      const events = this.#events();
      if (events === undefined) respond(NOT_RUNNING);
      else events.membersChangeRequested(request, (reply) => respond(null, encodeChangeReply(reply)));
    });
  };

  /** Fails all pending calls. */
  end(): void {
    for (const respond of [...this.#pendingChanges]) respond(STOPPING);
  }

  readonly describe: handleUnaryCall<Buffer, Buffer> = (_call, callback) => {
    queueMicrotask(() => {
      const events = this.#events();
      if (events === undefined) callback(NOT_RUNNING);
      else callback(null, encodeDescription(events.describeRequested()));
    });
  };
}

function decodeOrReject(bytes: Buffer, callback: sendUnaryData<Buffer>): ChangeMembersRequest | undefined {
  try {
    return decodeChangeRequest(bytes);
  } catch (error) {
    callback({ code: status.INVALID_ARGUMENT, details: errorText(error) });
    return undefined;
  }
}
