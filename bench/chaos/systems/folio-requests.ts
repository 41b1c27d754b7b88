// The callers' requests in the terms of Folio's REST API and of its client.
import type { FolioCalls } from "../../../src/client/folio-calls.js";
import type { Numbers, Request } from "../history.js";
import { PADDING } from "../system.js";

/** Longer than any run. */
const RESERVATION_SECONDS = 86_400;
const reason = "a test by the chaos benchmark";

/** The numbers in a response, which lacks `first` if it isn't what the API promises. */
export type Returned = Omit<Numbers, "first" | "last"> & {
  readonly first: number | undefined;
  readonly last?: number | undefined;
};

export type RestRequest = readonly [path: string, body?: object];

function restNumber({ sequence: prefix, full_number, message_id }: Request) {
  return { prefix, full_number, message_id };
}

export function restRequest(request: Request): RestRequest {
  const { op, sequence: prefix, document: document_ref, count, reservation } = request;
  if (op === "read") return [`status/${prefix}`];
  if (op === "batch") return ["batch", { prefix, document_ref, count, contiguous: true }];
  if (op === "reserve") {
    const { ttl_seconds = RESERVATION_SECONDS } = request;
    return ["reservations", { prefix, ttl_seconds, correlation_id: document_ref }];
  }
  if (op === "draw") {
    const padding = request.padded && { client_id: PADDING, generated_by: PADDING, correlation_id: PADDING };
    return ["next", { prefix, document_ref, ...padding }];
  }
  if (reservation !== undefined)
    return [`reservations/${reservation}/${op}`, op === "confirm" ? { document_ref } : { reason }];
  return [op, { ...restNumber(request), ...(op !== "confirm" && { reason }) }];
}

/** @param requests all have the same `op` and sequence */
export function restList(requests: readonly Request[]): RestRequest {
  const { op, sequence: prefix } = requests[0] as Request;
  if (op === "draw")
    return ["documents", { prefix, documents: requests.map(({ document }) => ({ document_ref: document })) }];
  return [`${op}/batch`, { numbers: requests.map(restNumber), ...(op !== "confirm" && { reason }) }];
}

export interface RestBody extends Pick<Numbers, "full_number" | "message_id" | "generated_at" | "expires_at"> {
  readonly counter?: number;
  readonly current_counter?: number;
  readonly first_counter?: number;
  readonly last_counter?: number;
  readonly reservation_id?: string;
  readonly results?: readonly RestBody[];
  readonly code?: string;
  readonly detail?: string;
}

/** A reservation's id is its sequence and its message id, such as INV~7-0. */
function reserved(first: number | undefined, reservation = "", full_number = "", expires_at = ""): Returned {
  return { first, reservation, full_number, message_id: reservation.split("~")[1], expires_at };
}

export function restNumbers({ op }: Request, body: RestBody): Returned {
  const { counter: first, full_number, message_id, generated_at } = body;
  if (op === "draw") return { first, full_number, message_id, generated_at };
  if (op === "reserve") return reserved(first, body.reservation_id, full_number, body.expires_at);
  return { first: first ?? body.current_counter ?? body.first_counter, last: body.last_counter };
}

function clientNumber({ sequence: prefix, full_number = "", message_id = "" }: Request) {
  return { prefix, fullNumber: full_number, messageId: message_id };
}

function drawn({ counter, fullNumber, messageId, generatedAt }: Awaited<ReturnType<FolioCalls["next"]>>): Returned {
  return { first: counter, full_number: fullNumber, message_id: messageId, generated_at: generatedAt };
}

function settled({ counter }: { readonly counter: number | undefined }): Returned {
  return { first: counter };
}

export async function callClient(client: FolioCalls, request: Request): Promise<Returned> {
  const { op, sequence, document: documentRef, count, reservation } = request;
  switch (op) {
    case "read":
      return { first: (await client.status(sequence)).currentCounter };
    case "draw": {
      const padding = request.padded && { clientId: PADDING, generatedBy: PADDING, correlationId: PADDING };
      return drawn(await client.next(sequence, { documentRef, ...padding }));
    }
    case "batch": {
      const batch = await client.nextBatch(sequence, count, { documentRef, contiguous: true });
      return { first: batch.firstCounter, last: batch.lastCounter };
    }
    case "reserve": {
      const ttlSeconds = request.ttl_seconds ?? RESERVATION_SECONDS;
      const held = await client.reserve(sequence, { ttlSeconds, correlationId: documentRef });
      return reserved(held.counter, held.reservationId, held.fullNumber, held.expiresAt);
    }
    case "confirm":
      return settled(await client.confirm(reservation ?? clientNumber(request), reservation ? { documentRef } : {}));
    case "release":
      return settled(await client.release(reservation ?? clientNumber(request), { reason }));
    case "void":
      return settled(await client.void(clientNumber(request), { reason }));
  }
}

/** @param requests all have the same `op` and sequence */
export async function callClientWithList(client: FolioCalls, requests: readonly Request[]): Promise<Returned[]> {
  const { op, sequence } = requests[0] as Request;
  if (op === "draw") {
    const documents = requests.map(({ document }) => ({ documentRef: document }));
    return (await client.numberDocuments(sequence, documents)).map(drawn);
  }
  const numbers = requests.map(clientNumber);
  if (op === "confirm") return (await client.confirmBatch(numbers)).map(settled);
  return (await client[op === "release" ? "releaseBatch" : "voidBatch"](numbers, { reason })).map(settled);
}
