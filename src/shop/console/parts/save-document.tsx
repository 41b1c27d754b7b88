import { saveAs } from "../../../tools/console/page.js";
import { useAttempt, useShared } from "../../../tools/console/state.js";

interface SaveDocumentProps {
  /** The document's path after `orders/`. */
  readonly path: string;
  readonly number: string;
  readonly label: string;
  /** The name for screen readers, if the label needs its context. */
  readonly name?: string;
}

/** A button that downloads an invoice or a credit note as a printable page. */
export function SaveDocument({ path, number, label, name }: SaveDocumentProps) {
  const { connection } = useShared();
  const attempt = useAttempt();
  const save = async () => saveAs(await connection.file(`api/v1/orders/${path}`, {}, "text/html"), `${number}.html`);
  return (
    <button type="button" aria-label={name} onClick={() => void attempt(save)}>
      {label}
    </button>
  );
}
