import { DialogButton } from "../components/dialog-button.js";
import { ReasonField } from "../components/field.js";
import { useShared } from "../state.js";

interface ExplainProps {
  readonly prefix: string;
  /** "" explains the sequence as a whole. */
  readonly documentRef: string;
  readonly onDone: () => void;
}

/** Adds a note for auditors to the audit trail. */
export function Explain({ prefix, documentRef, onDone }: ExplainProps) {
  const { connection, showToast: tell } = useShared();
  const about = documentRef || prefix;
  const explain = async ({ reason }: Readonly<Record<string, string>>): Promise<void> => {
    const body = { reason, ...(documentRef === "" ? {} : { document_ref: documentRef }) };
    await connection.post(`api/v1/audit/${encodeURIComponent(prefix)}`, { body });
    tell(`Your explanation of ${about} is recorded`);
    onDone();
  };
  return (
    <DialogButton label="Explain" title={`Explain ${about}`} action="Record it" save={explain}>
      <p>It appears in the records. It changes nothing else.</p>
      <ReasonField example="printed twice; the customer has the first copy" />
    </DialogButton>
  );
}
