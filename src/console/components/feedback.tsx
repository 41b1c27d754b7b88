import type { ComponentChildren } from "preact";
import { CallFailure } from "../api/connection.js";
import { isOutage, isUnanswered } from "../cluster/condition.js";
import { type Loaded, useShared } from "../state.js";
import { withLabels } from "./form-labels.js";

interface FailureProps {
  readonly error: Error | undefined;
  readonly onRetry?: () => void;
  /** The form that caused the error, whose labels then replace the API's names. */
  readonly form?: HTMLFormElement | null;
}

/** Shows why data is missing or stale, with a sign-in button if a key is needed. */
export function Failure({ error, onRetry, form = null }: FailureProps) {
  const { withKey, condition } = useShared();
  if (error === undefined) return null;
  // The notice at the top of the page already says why.
  if (form === null && isOutage(condition) && isUnanswered(error)) return <Working>Waiting for the cluster</Working>;
  const isLocked = error instanceof CallFailure && error.needsKey;
  const signIn = async (): Promise<void> => {
    let isFirstAttempt = true;
    // Make `withKey` prompt for a key, by rethrowing the error on its first attempt only. `onRetry` then reloads the
    // data, which shows whether the key is valid.
    const signedIn = withKey(async () => {
      if (!isFirstAttempt) return;
      isFirstAttempt = false;
      throw error;
    });
    await signedIn.then(onRetry, () => undefined);
  };
  return (
    <p class={isLocked ? "locked" : "failure"} role={isLocked ? undefined : "alert"}>
      {isLocked && error.status === 401 ? "You need a key to see this." : withLabels(error.message, form)}
      {isLocked && (
        <button type="button" onClick={() => void signIn()}>
          Sign in
        </button>
      )}
    </p>
  );
}

/** The note that stands in for missing content, such as "No records match." */
export function Empty({ children }: { readonly children: ComponentChildren }) {
  return <p class="empty">{children}</p>;
}

/** Shows that the console is waiting for a node. The text says for what, with a count if there is one. */
export function Working({ children = "Loading" }: { readonly children?: ComponentChildren }) {
  return (
    <p class="working aside no-print" role="status">
      {children} …
    </p>
  );
}

/** Shows that data is still loading, or why it failed. Without it, a blank card would read as "there are none". */
export function LoadState({
  of: { value, error, reload },
  text,
}: {
  readonly of: Loaded<unknown>;
  readonly text?: string;
}) {
  return (value ?? error) === undefined ? <Working>{text}</Working> : <Failure error={error} onRetry={reload} />;
}
