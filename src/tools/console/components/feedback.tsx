import type { ComponentChildren } from "preact";
import { CallFailure, isAboutAddress } from "../api/connection.js";
import { isOutage, isUnanswered } from "../cluster/condition.js";
import { type Loaded, useShared } from "../state.js";
import { withLabels } from "./form-labels.js";

interface FailureProps {
  readonly error: Error | undefined;
  /** The form that caused the error, whose labels then replace the API's names. */
  readonly form?: HTMLFormElement | null;
}

/** Shows why data is missing or stale, with a sign-in button if a key is needed. */
export function Failure({ error, form = null }: FailureProps) {
  const { withKey, condition } = useShared();
  if (error === undefined) return null;
  // The notice at the top of the page already says why.
  if (form === null && isOutage(condition) && isUnanswered(error)) return <Working>Waiting for the cluster</Working>;
  const isLocked = error instanceof CallFailure && error.needsKey;
  const lacksKey = isLocked && error.status === 401 && !isAboutAddress(error.message);
  const signIn = async (): Promise<void> => {
    let isFirstAttempt = true;
    // Make `withKey` prompt for a key, by rethrowing the error on its first attempt only. With the new key, the page is
    // read again.
    const signedIn = withKey(async () => {
      if (!isFirstAttempt) return;
      isFirstAttempt = false;
      throw error;
    });
    await signedIn.catch(() => undefined);
  };
  return (
    <p class={isLocked ? "locked" : "failure"} role={isLocked ? undefined : "alert"}>
      {lacksKey ? "You need a key to see this." : describe(error, form)}
      {isLocked && (
        <button type="button" onClick={() => void signIn()}>
          Sign in
        </button>
      )}
    </p>
  );
}

function describe(error: Error, form: HTMLFormElement | null): string {
  // The API's message compares two versions, which no page shows.
  if (error instanceof CallFailure && error.status === 412)
    return "Nothing was changed, because this was changed elsewhere in the meantime. Check it, and try again.";
  return withLabels(error.message, form);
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
  of: { value, error },
  text,
}: {
  readonly of: Pick<Loaded<unknown>, "value" | "error">;
  readonly text?: string;
}) {
  return (value ?? error) === undefined ? <Working>{text}</Working> : <Failure error={error} />;
}
