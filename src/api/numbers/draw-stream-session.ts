import type { StreamedAnswer, StreamedDraw } from "../../generated/sequentialid/sequential_id.js";
import { requestReader } from "../endpoint/messages.js";
import type { CallContext, RpcNamed } from "../endpoint/rpc.js";
import { failureOf } from "../grpc/error-status.js";
import { counterField, requestIdField } from "../schema/fields.js";
import { invalidField, type Problem } from "../schema/problem.js";

/** Clients accept 4 MiB by default, which holds this many failures with long messages. */
const ANSWERS_PER_MESSAGE_MAX = 1000;

const readEnvelope = requestReader({ request_id: requestIdField, timeout_ms: counterField });

/** What streamed draws need from their stream, which keeps a record (`Begun`) of each. */
export interface DrawStreamPort<Begun> {
  readonly draw: RpcNamed<"getNext">["run"];
  /** @param requestId from the client, and not yet validated */
  readonly begun: (requestId: string) => Begun;
  /** @throws Problem if the draw isn't authorized, or its deadline has passed */
  readonly contextOf: (draw: Begun, timeoutMs: number) => CallContext;
  readonly drawn: (draw: Begun) => void;
  /** @returns the error for the caller */
  readonly failed: (draw: Begun, error: unknown) => Problem;
  readonly send: (answers: StreamedAnswer[]) => void;
}

/** The draws of a stream. Each runs as its own GetNext, and doesn't wait for the others in its message. */
export class StreamedDraws<Begun> {
  readonly #port: DrawStreamPort<Begun>;
  #answers: StreamedAnswer[] = [];
  #underWay = 0;

  constructor(port: DrawStreamPort<Begun>) {
    this.#port = port;
  }

  /** Draws that have started and whose response hasn't been sent. */
  get underWay(): number {
    return this.#underWay;
  }

  begin(draw: StreamedDraw): void {
    const { requestId, request } = draw;
    this.#underWay += 1;
    const begun = this.#port.begun(requestId);
    try {
      const { timeout_ms: timeoutMs } = readEnvelope(draw);
      if (request === undefined) throw invalidField("request", "that of a GetNext");
      const context = this.#port.contextOf(begun, timeoutMs);
      this.#port.draw(request, context).then(
        (number) => {
          this.#answer({ requestId, number, failure: undefined });
          this.#port.drawn(begun);
        },
        (error: unknown) => this.#fail(requestId, begun, error),
      );
    } catch (error) {
      this.#fail(requestId, begun, error);
    }
  }

  #fail(requestId: string, begun: Begun, error: unknown): void {
    const failure = failureOf(this.#port.failed(begun, error));
    this.#answer({ requestId, number: undefined, failure });
  }

  /** Responses from the same log entry, or to one message of invalid requests, are sent together. */
  #answer(answer: StreamedAnswer): void {
    if (this.#answers.push(answer) === 1) setImmediate(() => this.#send());
  }

  #send(): void {
    const answers = this.#answers;
    this.#answers = [];
    for (let sent = 0; sent < answers.length; sent += ANSWERS_PER_MESSAGE_MAX) {
      const message = answers.slice(sent, sent + ANSWERS_PER_MESSAGE_MAX);
      this.#underWay -= message.length;
      this.#port.send(message);
    }
  }
}
