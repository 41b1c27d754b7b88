import { Failure } from "../components/feedback.js";
import { capitalised } from "../format.js";
import { readAgain } from "../read-again.js";
import { useShared } from "../state.js";
import { isOutcomeUnknown, type Recovery, useWriteState, type Write, type WriteOptions } from "./write-state.js";

/** Runs a form's writes, and asks the user to sign in if one needs an API key. The page is read again after each. */
export function useWrite(options: WriteOptions = {}): Write {
  const { connection, withKey, showToast } = useShared();
  const write = useWriteState(options, (key, isWarned) => {
    if (key !== undefined) connection.openWrites.abandon(key, isWarned);
    showToast("Your last change may have gone through. Check before you make it again.", "bad");
  });
  const run: Write["run"] = async (send) => {
    const isDone = await write.run((attempt) => withKey(() => send(attempt)));
    // The timer lets the form close first, and return the focus to its button.
    if (isDone) setTimeout(readAgain);
    return isDone;
  };
  return { ...write, run };
}

/** The label of a form's submit button. */
export function submitLabel({ recovery }: Write, usual: string): string {
  return recovery === "retry" ? "Send again" : usual;
}

export const ADVICE: Readonly<Record<Recovery, string>> = {
  retry: "It is safe to send the same request again: it takes effect only once.",
  reloaded: "The form now shows the current state. Check it before you continue.",
  stale: "Check the current state before you try again.",
};

interface WriteFailureProps {
  readonly write: Write;
  readonly form?: HTMLFormElement | null;
}

/** Shows why a write failed, or that its outcome is unknown and how to go on. */
export function WriteFailure({ write: { error, recovery }, form = null }: WriteFailureProps) {
  if (error === undefined || recovery === undefined) return <Failure error={error} form={form} />;
  return (
    <p class="failure unknown-outcome" role="alert">
      <strong>This may have gone through.</strong> {ADVICE[recovery]}
      <small>{capitalised(isOutcomeUnknown(error) ? error.message : `the retry failed: ${error.message}`)}</small>
    </p>
  );
}
