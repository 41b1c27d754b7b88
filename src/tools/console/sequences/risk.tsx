import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

interface RiskProps {
  readonly name: string;
  readonly warning: string;
  readonly children: ComponentChildren;
}

/** A warning, with the checkbox that accepts it. */
export function Risk({ name, warning, children }: RiskProps) {
  return (
    <>
      <p class="failure">{warning}</p>
      <label class="check">
        <input type="checkbox" name={name} />
        {children}
      </label>
    </>
  );
}

/** Asks about digits that are also the text of another counter. Its checkbox is the form's field `digits`. */
export function TwoReadings({ warning }: { readonly warning: string | undefined }) {
  if (!warning) return null;
  return (
    <Risk key={warning} name="digits" warning={`${warning}.`}>
      Continue with the first reading
    </Risk>
  );
}

export const UNCONFIRMED_READING = "Nothing was changed. Correct the number, or confirm how it is read.";

/** For a form that reads its counters when it is submitted. */
export function useTwoReadings() {
  const { confirm, shown } = useAccepted(UNCONFIRMED_READING);
  return { confirm, question: <TwoReadings warning={shown} /> };
}

/** Asks before a change removes a protection. Its checkbox is the form's field `unprotected`. */
export function useRemovedProtections() {
  const { confirm, shown } = useAccepted("Nothing was changed. Correct the settings, or confirm the warning.");
  const question = shown && (
    <Risk key={shown} name="unprotected" warning={`${shown}.`}>
      Remove this protection
    </Risk>
  );
  return { confirm, question };
}

/** `confirm` throws until these very warnings are accepted. */
function useAccepted(otherwise: string) {
  const [shown, setShown] = useState("");
  const confirm = (warnings: readonly string[], checkbox: string | undefined): void => {
    const warning = warnings.join(". ");
    setShown(warning);
    if (warning !== "" && (warning !== shown || checkbox !== "on")) throw new Error(otherwise);
  };
  return { confirm, shown };
}
