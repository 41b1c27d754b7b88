import { useState } from "preact/hooks";
import type { Drawn, Request } from "../../admin/responses.js";
import { useShared } from "../state.js";

type DrawRequest = Request<"drawNumber">;

export interface Drawing {
  /** Resolves to undefined if the draw failed; `error` says why. */
  readonly draw: (request: DrawRequest) => Promise<Drawn | undefined>;
  readonly isBusy: boolean;
  readonly error: Error | undefined;
}

export function useDrawing(): Drawing {
  const { connection, withKey } = useShared();
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error>();
  const draw = async (request: DrawRequest): Promise<Drawn | undefined> => {
    setBusy(true);
    // One idempotency key for each click, so that retries on any node draw only once.
    const key = newIdempotencyKey();
    try {
      const drawn = await withKey(() => connection.call("drawNumber", request, { idempotencyKey: key }));
      setError(undefined);
      return drawn;
    } catch (failure) {
      setError(failure as Error);
      return undefined;
    } finally {
      setBusy(false);
    }
  };
  return { draw, isBusy, error };
}

/** Generates an idempotency key. randomUUID is only available over HTTPS and on localhost. */
export function newIdempotencyKey(): string {
  return [...crypto.getRandomValues(new Uint32Array(4))].map((part) => part.toString(36)).join("-");
}
