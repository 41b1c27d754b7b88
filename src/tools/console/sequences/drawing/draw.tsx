import { useRef, useState } from "preact/hooks";
import type { Definition, Drawn } from "../../../api-calls/responses.js";
import { Dialog } from "../../components/dialog.js";
import { Opener } from "../../components/dialog-button.js";
import { Field, ScopeFields } from "../../components/field.js";
import { NumberLink } from "../../components/number-link.js";
import { instant } from "../../format.js";
import { ignoreEnterInFields } from "../../gestures.js";
import { NumberAction } from "../../numbers/number-actions.js";
import { useShared } from "../../state.js";
import { submitLabel, WriteFailure } from "../../writes/use-write.js";
import { useDrawing } from "./use-drawing.js";

/** How many of the numbers that were drawn in the dialog stay listed in it. */
const LAST_MAX = 20;

interface DrawProps {
  readonly definition: Definition;
}

/** Returns a function that says whether the user can get new numbers from a sequence. */
export function useCanDraw(): (definition: Definition | undefined) => boolean {
  const { may, isSuspended } = useShared();
  // A sequence with `tenant_required` is only a template: numbers are drawn from the tenants' copies.
  return (definition) => may("drawer") && !isSuspended && definition?.is_active === true && !definition.tenant_required;
}

/** A button that opens the draw dialog. It doesn't draw at once, so that the dialog can warn that numbers are real. */
export function DrawButton({ definition }: DrawProps) {
  const title = `Draw from ${definition.prefix}`;
  return (
    <Opener label="Draw" name={title}>
      {(close) => (
        <Dialog title={title} dismissal="Close" onClose={close}>
          <Draw definition={definition} />
        </Dialog>
      )}
    </Opener>
  );
}

/** The date can differ from the day of the draw as the browser shows it, if only because of the sequence's time zone. */
function numberDate(drawn: Drawn): string {
  return `, with the document date ${drawn.document_date ?? drawn.dated}`;
}

/** Draws real numbers, and releases those that aren't needed. */
function Draw({ definition }: DrawProps) {
  const { prefix, document_required: isRequired = false } = definition;
  const [last, setLast] = useState<readonly Drawn[]>([]);
  const fields = useRef<HTMLFormElement>(null);
  const documentInput = () => fields.current?.querySelector<HTMLInputElement>("[name=document_ref]");
  const { draw, write, isWarned } = useDrawing((drawn) => {
    setLast((before) => [drawn, ...before.filter((draw) => draw.message_id !== drawn.message_id)].slice(0, LAST_MAX));
    // Clear the document id, because drawing again with the same id would return the same number.
    const input = documentInput();
    if (input) input.value = "";
  });
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const given = [...new FormData(form)].filter(([, value]) => String(value).trim() !== "");
    void draw({ prefix, ...Object.fromEntries(given) });
  };
  const forget = (released: Drawn) => setLast((before) => before.filter((draw) => draw !== released));
  // The last draw has emptied the field, so another Enter in the form would draw a number for no document.
  const onKeyDown = (event: KeyboardEvent): void => {
    if (last.length > 0 && documentInput()?.value === "") ignoreEnterInFields(event);
  };
  return (
    <>
      <form ref={fields} class="draw" onKeyDown={onKeyDown} onSubmit={submit}>
        <fieldset class="inputs" disabled={write.isLocked}>
          <Field
            label="Document"
            name="document_ref"
            required={isRequired}
            placeholder={isRequired ? "required" : "optional"}
          />
          <Field label="Document date" name="document_date" type="date" />
          <ScopeFields definition={definition} />
        </fieldset>
        <button type="submit" class="primary" disabled={write.isBusy}>
          {submitLabel(write, isWarned ? "Draw it anyway" : "Draw a number")}
        </button>
      </form>
      <p class="hint">
        This draws a real number, for today unless you enter a date. If you don't need it, release it here.
      </p>
      <WriteFailure write={write} form={fields.current} />
      <ol class="drawn" aria-live="polite" aria-label="Numbers drawn on this page">
        {last.map((drawn) => (
          <li key={drawn.message_id}>
            <NumberLink prefix={prefix} text={drawn.full_number} />
            <span class="aside">
              {drawn.replayed ? "Already issued for this document on " : ""}
              {instant(drawn.generated_at)}
              {numberDate(drawn)}
            </span>
            {!drawn.replayed && (
              <NumberAction
                kind="release"
                state="issued"
                prefix={prefix}
                fullNumber={drawn.full_number}
                messageId={drawn.message_id}
                onDone={() => forget(drawn)}
              />
            )}
          </li>
        ))}
      </ol>
    </>
  );
}
