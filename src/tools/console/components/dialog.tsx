import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

interface DialogProps {
  readonly title: string;
  /** The label of a button that closes a dialog without a form. */
  readonly dismissal?: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/**
 * A native modal dialog, which traps the focus and closes on Escape. The focus then returns to the element that opened
 * it.
 */
export function Dialog({ title, dismissal, onClose, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    const dialog = element.current;
    const opener = document.activeElement;
    dialog?.showModal();
    return () => {
      dialog?.close();
      // If the opener is gone, as a released number's Release button is, `keepFocus` takes over.
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, []);
  return (
    // A file input has its own `cancel` event, which bubbles.
    <dialog ref={element} aria-label={title} onCancel={({ target }) => target === element.current && onClose()}>
      <h2>{title}</h2>
      {children}
      {dismissal !== undefined && (
        <div class="actions">
          <button type="button" onClick={onClose}>
            {dismissal}
          </button>
        </div>
      )}
    </dialog>
  );
}

export interface DialogActionsProps {
  /** The label of the submit button. */
  readonly action: string;
  /** The label of the dismiss button. Defaults to "Cancel". */
  readonly dismissal?: string | undefined;
  readonly isDangerous?: boolean | undefined;
  readonly isBusy?: boolean;
  readonly onClose: () => void;
}

/** The two buttons at the end of a dialog's form. */
export function DialogActions({ action, dismissal = "Cancel", isDangerous, isBusy, onClose }: DialogActionsProps) {
  return (
    <div class="actions">
      <button type="button" onClick={onClose}>
        {dismissal}
      </button>
      <button type="submit" class={isDangerous ? "danger" : "primary"} disabled={isBusy}>
        {action}
      </button>
    </div>
  );
}
