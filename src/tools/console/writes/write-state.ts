import { useEffect, useRef, useState } from "preact/hooks";
import { randomHex } from "../../../client/idempotency-lanes.js";
import { propertiesOf } from "../../../lib/properties.js";

// The rules for retrying a write. Nothing here needs the console's context.

export interface Attempt {
  /** The idempotency key. It stays the same for as long as the outcome is unknown. */
  readonly key: string;
  /** An earlier attempt may have succeeded. */
  readonly isRetry: boolean;
  /** Call this before a first attempt goes on without its key. The request is then never sent again. */
  readonly dropKey: () => void;
}

/** Sends a request and shows its result. A retry calls it again, so it must not read the form itself. */
export type Send = (attempt: Attempt) => Promise<void>;

export interface WriteOptions {
  /** Sending the request twice has only one effect, usually because it has the attempt's key. */
  readonly isRepeatable?: boolean | undefined;
  /**
   * Reloads the state that the form depends on, and resolves once the form shows it. It runs after a rejection, and
   * after an unknown outcome of a write that isn't repeatable.
   */
  readonly reload?: (() => unknown) | undefined;
}

/**
 * How to go on after an unknown outcome.
 * - "retry": only the same request can be sent.
 * - "reloaded": the form shows the current state, and can be sent as a new request.
 * - "stale": the current state isn't shown, so nothing can be sent.
 */
export type Recovery = "retry" | "reloaded" | "stale";

interface KeptRequest {
  readonly send: Send;
  readonly key: string;
}

interface State {
  readonly isBusy: boolean;
  readonly error?: Error;
  /** Absent unless the outcome is unknown. */
  readonly recovery?: Recovery | undefined;
}

export interface Write extends State {
  /** The form's inputs must be disabled, because an edit wouldn't be sent. */
  readonly isLocked: boolean;
  /** Runs `send`, or the kept request while its outcome is unknown. Resolves to whether it succeeded. */
  readonly run: (send: Send) => Promise<boolean>;
  /** Forgets a request whose outcome is unknown. Only the user may decide that. */
  readonly discard: () => void;
}

/** Whether the write may have happened despite this error. A form may wrap a call's error as its `cause`. */
export function isOutcomeUnknown(error: unknown): boolean {
  const { code, cause, isRead } = propertiesOf(error);
  if (code === undefined) return cause !== undefined && isOutcomeUnknown(cause);
  return !isRead && (code === "OUTCOME_UNKNOWN" || code === "INTERNAL_ERROR");
}

/**
 * Runs a form's writes, so that a second click never repeats an effect.
 * @param onAbandoned called if an outcome is unknown, and the form is no longer there to say so. It gets the key of
 *   the request that the form would have sent again, and whether the form had shown its warning.
 */
export function useWriteState(
  options: WriteOptions,
  onAbandoned?: (key: string | undefined, isWarned: boolean) => void,
): Write {
  const [state, setState] = useState<State>({ isBusy: false });
  // A second click can arrive before the next render.
  const current = useRef(state);
  const update = (next: State): void => {
    current.current = next;
    setState(next);
  };
  const kept = useRef<KeptRequest | undefined>(undefined);
  const isUnmounted = useRef(false);
  useEffect(
    () => () => {
      isUnmounted.current = true;
      if (isLocked(current.current) && !current.current.isBusy) onAbandoned?.(kept.current?.key, true);
    },
    [],
  );

  const run = async (send: Send): Promise<boolean> => {
    if (current.current.isBusy || current.current.recovery === "stale") return false;
    const isRetry = kept.current !== undefined;
    const request: KeptRequest = kept.current ?? { send, key: randomHex(16) };
    update({ ...current.current, isBusy: true });
    let { isRepeatable } = options;
    const dropKey = (): void => {
      isRepeatable = false;
    };
    try {
      await request.send({ key: request.key, isRetry, dropKey });
      discard();
      return true;
    } catch (failure) {
      // A rejected retry says nothing about the first attempt: a rate limit, for one, applies before the key is read.
      const recovery = isRetry ? "retry" : await recover(failure, { ...options, isRepeatable });
      if (recovery === "retry") kept.current = request;
      update({ isBusy: false, error: failure as Error, recovery });
      if (recovery !== undefined && isUnmounted.current) onAbandoned?.(kept.current?.key, false);
      return false;
    }
  };
  const discard = (): void => {
    kept.current = undefined;
    update({ isBusy: false });
  };
  return { ...state, isLocked: isLocked(state), run, discard };
}

function isLocked({ recovery }: State): boolean {
  return recovery === "retry" || recovery === "stale";
}

/** Prepares the form for the next click after a first attempt has failed. */
async function recover(failure: unknown, { isRepeatable, reload }: WriteOptions): Promise<Recovery | undefined> {
  const isUnknown = isOutcomeUnknown(failure);
  if (isUnknown && isRepeatable) return "retry";
  const isShown = reload !== undefined && (await succeeds(reload));
  if (!isUnknown) return undefined;
  return isShown ? "reloaded" : "stale";
}

async function succeeds(action: () => unknown): Promise<boolean> {
  try {
    await action();
    return true;
  } catch {
    // The form shows the write's own error, which matters more.
    return false;
  }
}
