import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { ignoreEnterInFields } from "../gestures.js";
import { readAgain } from "../read-again.js";
import { useShared } from "../state.js";
import { submitLabel, useWrite, WriteFailure } from "../writes/use-write.js";
import type { Attempt, WriteOptions } from "../writes/write-state.js";
import { Dialog, DialogActions, type DialogActionsProps } from "./dialog.js";
import { Working } from "./feedback.js";

export interface FormDialogProps extends Omit<DialogActionsProps, "isBusy">, WriteOptions {
  readonly title: string;
  /** Submits the fields. If it rejects, the dialog stays open and shows the error. */
  readonly save: (fields: Readonly<Record<string, string>>, attempt: Attempt, form: HTMLFormElement) => Promise<void>;
  /** How far `save` has got, such as "3 of 20 done". */
  readonly progress?: string | undefined;
  /** Shown above the form. Unlike `children`, it may open dialogs that have their own forms. */
  readonly intro?: ComponentChildren;
  /** Shows the current state when the dialog closes after an unknown outcome. By default, the whole page is reloaded. */
  readonly showState?: (() => void) | undefined;
  /** The form issues an invoice or a credit note, so only its button submits it. */
  readonly issuesDocument?: boolean;
  /** The form's inputs, which `save` receives by name. */
  readonly children: ComponentChildren;
}

/** A dialog with a form that closes once it is saved. */
export function FormDialog({
  title,
  action,
  isDangerous,
  dismissal,
  intro,
  progress,
  save,
  isRepeatable,
  reload,
  showState,
  issuesDocument,
  onClose,
  children,
}: FormDialogProps) {
  const { reloadPage } = useShared();
  const write = useWrite({ isRepeatable, reload });
  const isStale = write.recovery === "stale";
  const dismiss = (): void => {
    onClose();
    if (write.recovery !== undefined) (showState ?? reloadPage)();
    // The page may have offered a change that no longer applies. Reading it earlier could remove the dialog and its error.
    else if (write.error !== undefined) readAgain();
  };
  const form = useRef<HTMLFormElement>(null);
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    if (isStale) return dismiss();
    const submitted = event.currentTarget as HTMLFormElement;
    const given = [...new FormData(submitted)];
    const fields = Object.fromEntries(given.map(([name, value]) => [name, String(value).trim()]));
    if (await write.run((attempt) => save(fields, attempt, submitted))) onClose();
  };
  return (
    <Dialog title={title} onClose={dismiss}>
      {intro}
      <form
        ref={form}
        onKeyDown={issuesDocument ? ignoreEnterInFields : undefined}
        onSubmit={(event) => void submit(event)}
      >
        <fieldset class="inputs" disabled={write.isLocked}>
          {children}
        </fieldset>
        {write.isBusy && <Working>{progress ?? "Working"}</Working>}
        <WriteFailure write={write} form={form.current} />
        <DialogActions
          action={isStale ? "Show the current state" : submitLabel(write, action)}
          dismissal={write.recovery === undefined ? dismissal : "Close"}
          isDangerous={isDangerous && !isStale}
          isBusy={write.isBusy}
          onClose={dismiss}
        />
      </form>
    </Dialog>
  );
}
