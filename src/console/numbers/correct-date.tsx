import { DialogButton } from "../components/dialog-button.js";
import { Field, ReasonField } from "../components/field.js";
import { useShared } from "../state.js";

interface CorrectDateProps {
  readonly prefix: string;
  readonly fullNumber: string;
  readonly onDone: () => void;
}

/** A button and dialog that correct the date of a number's document. */
export function CorrectDate({ prefix, fullNumber, onDone }: CorrectDateProps) {
  const { connection, showToast: tell } = useShared();
  const correct = async (fields: Readonly<Record<string, string>>): Promise<void> => {
    const given = Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ""));
    await connection.post(`api/v1/dates/${encodeURIComponent(prefix)}`, {
      body: { full_number: fullNumber, ...given },
    });
    tell(`${fullNumber} is now dated ${fields["document_date"]}`);
    onDone();
  };
  return (
    <DialogButton
      label="Correct the date"
      title={`Correct the date of ${fullNumber}`}
      action="Correct it"
      save={correct}
    >
      <p>The number stays the same, and counts for the month of the new date. The audit trail keeps the old date.</p>
      <Field label="Correct date" name="document_date" type="date" required />
      <ReasonField example="the invoice is dated 30 November" />
      <Field label="Your name" name="generated_by" maxLength={200} placeholder="optional" />
    </DialogButton>
  );
}
