import { useState } from "preact/hooks";
import { FormDialog, type FormDialogProps } from "./form-dialog.js";

interface DialogButtonProps extends Omit<FormDialogProps, "onClose"> {
  readonly label: string;
  readonly class?: string;
  readonly isDisabled?: boolean;
}

/** A button that opens a form dialog. */
export function DialogButton({ label, class: kind, isDisabled = false, ...dialog }: DialogButtonProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" class={kind} disabled={isDisabled} onClick={() => setOpen(true)}>
        {label}
      </button>
      {isOpen && <FormDialog {...dialog} onClose={() => setOpen(false)} />}
    </>
  );
}
