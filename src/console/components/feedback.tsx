import type { ComponentChildren } from "preact";
import { CallFailure } from "../api/connection.js";
import { useShared } from "../state.js";

/** Shows why data is missing or stale, with a sign-in button if a key is needed. */
export function Failure({ error, onRetry }: { readonly error: Error | undefined; readonly onRetry?: () => void }) {
  const { withKey } = useShared();
  if (error === undefined) return null;
  const isLocked = error instanceof CallFailure && error.needsKey;
  const signIn = async (): Promise<void> => {
    let isFirstAttempt = true;
    // Prompt for a key once. The retry shows whether it is valid.
    const signedIn = withKey(async () => {
      if (!isFirstAttempt) return;
      isFirstAttempt = false;
      throw error;
    });
    await signedIn.then(onRetry, () => undefined);
  };
  return (
    <p class={isLocked ? "locked" : "failure"} role={isLocked ? undefined : "alert"}>
      {isLocked && error.status === 401 ? "You need a key to see this." : error.message}
      {isLocked && (
        <button type="button" onClick={() => void signIn()}>
          Sign in
        </button>
      )}
    </p>
  );
}

export function Empty({ children }: { readonly children: ComponentChildren }) {
  return <p class="empty">{children}</p>;
}
