import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { FormDialog, type FormDialogProps } from "./form-dialog.js";

interface ButtonProps {
  readonly label: string;
  /** The name for screen readers, if the label needs its context. */
  readonly name?: string | undefined;
  readonly class?: string;
  /** false hides the button. */
  readonly if?: boolean;
  readonly isDisabled?: boolean;
}

/** A button that opens a dialog. Its child is a function that renders the dialog, given a callback that closes it. */
export function Opener(props: ButtonProps & { readonly children: (close: () => void) => ComponentChildren }) {
  const [isOpen, setOpen] = useState(false);
  // Keep an open dialog even if `if` turns false, which can happen when the user signs in from that dialog.
  if (props.if === false && !isOpen) return null;
  return (
    <>
      <button
        type="button"
        class={props.class}
        aria-label={props.name}
        disabled={props.isDisabled}
        onClick={() => setOpen(true)}
      >
        {props.label}
      </button>
      {isOpen && props.children(() => setOpen(false))}
    </>
  );
}

/** A button that opens a form dialog. */
export function DialogButton(props: ButtonProps & Omit<FormDialogProps, "onClose">) {
  return <Opener {...props}>{(close) => <FormDialog {...props} onClose={close} />}</Opener>;
}
