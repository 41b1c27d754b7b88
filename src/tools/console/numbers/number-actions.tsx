import { useState } from "preact/hooks";
import type { FoundNumbers } from "../../api-calls/responses.js";
import { DialogButton } from "../components/dialog-button.js";
import { Field, NameField, ReasonField } from "../components/field.js";
import { useShared } from "../state.js";

const ACTIONS = {
  confirm: {
    action: "Confirm",
    about: "Use this if the number is on a document. It stays in use: it can be voided, but no longer given back.",
    done: "is confirmed",
  },
  release: {
    action: "Release",
    about:
      "Use this if the number isn't on any document, and no document is waiting for it. Never release a number that was sent. If the sequence reuses released numbers, the next draw gets it. Otherwise it remains a gap, recorded with your reason.",
    done: "was released",
  },
  void: {
    action: "Void",
    about:
      "The number becomes a permanent gap, recorded with your reason. You cannot undo this. Never void a number that a document is still waiting for.",
    done: "is void",
  },
} as const;

interface NumberActionProps {
  readonly kind: keyof typeof ACTIONS;
  readonly prefix: string;
  readonly fullNumber: string;
  /**
   * The id of the draw that the page shows. If the number has since been released and drawn again, the id no longer
   * matches, so the action can't affect the new document.
   */
  readonly messageId: string;
  /** The state that the page shows. */
  readonly state: string;
  readonly onDone?: () => void;
}

/**
 * A button that confirms, releases or voids a number. Confirming is optional, so a month's numbers are only listed as
 * unconfirmed once at least one of them has been confirmed. The dialog warns that a first confirmation has this effect.
 */
export function NumberAction({ kind, prefix, fullNumber, messageId, state, onDone }: NumberActionProps) {
  const { connection, may, showToast } = useShared();
  const { action, about, done } = ACTIONS[kind];
  const settle = async ({ reason, generated_by }: Readonly<Record<string, string>>): Promise<void> => {
    // The node would void a number that has been confirmed since, and accept a second void without keeping its reason.
    const found = await connection.call("findNumbers", { prefix, full_number: fullNumber });
    const now = "numbers" in found ? found.numbers.find((one) => one.message_id === messageId) : undefined;
    if (now !== undefined && now.state !== state)
      throw new Error(`Nothing was changed, because ${fullNumber} has become ${now.state} in the meantime.`);
    const request = { prefix, full_number: fullNumber, message_id: messageId, reason, generated_by };
    const { replayed, note = replayed ? "an earlier request did that" : undefined } = await connection.call(
      kind,
      request,
    );
    showToast(`${prefix}: ${fullNumber} ${done}${note === undefined ? "" : `: ${note}`}`);
    onDone?.();
  };
  return (
    <DialogButton
      // If the page learns of a change elsewhere, an open dialog must not go on as if the user had seen it.
      key={`${messageId} ${state}`}
      label={action}
      title={`${action} ${fullNumber} of ${prefix}`}
      if={may("drawer")}
      action={action}
      isDangerous={kind !== "confirm"}
      save={settle}
    >
      <p>{about}</p>
      {kind === "confirm" && (
        <p class="hint">
          If this is the month's first confirmation, its other numbers will be listed as unconfirmed. They stay valid.
        </p>
      )}
      {kind !== "confirm" && <ReasonField example="the order was cancelled" />}
      {kind !== "confirm" && <NameField />}
    </DialogButton>
  );
}

interface ExplainProps {
  readonly found: FoundNumbers["numbers"][number];
}

/** Adds a note for auditors to a number. */
export function Explain({ found }: ExplainProps) {
  const { connection, may, showToast } = useShared();
  const { prefix, full_number: fullNumber } = found;
  const about = `${fullNumber} of ${prefix}`;
  const explain = async ({ reason = "", generated_by }: Readonly<Record<string, string>>): Promise<void> => {
    const request = { prefix, reason, generated_by, full_number: fullNumber, message_id: found.message_id };
    await connection.call("explain", request, { isSingleUse: true });
    showToast(`Your explanation for ${about} was recorded`);
  };
  return (
    <DialogButton
      label="Explain"
      title={`Explain ${about}`}
      action="Save explanation"
      if={may("drawer", "allSites")}
      save={explain}
    >
      <p>The explanation is added to the audit trail. Nothing else changes.</p>
      <ReasonField example="printed twice; the customer has the first copy" />
      <NameField />
    </DialogButton>
  );
}

interface CorrectDateProps {
  readonly prefix: string;
  readonly fullNumber: string;
}

/** A button and dialog that correct the date of a number's document. */
export function CorrectDate({ prefix, fullNumber }: CorrectDateProps) {
  const { connection, may, showToast } = useShared();
  /** The date whose warnings the user has seen. */
  const [warnedDate, setWarnedDate] = useState<string>();
  const correct = async (fields: Readonly<Record<string, string>>): Promise<void> => {
    const { document_date: date = "", reason = "", generated_by: person } = fields;
    const request = { prefix, full_number: fullNumber, document_date: date, reason, generated_by: person || undefined };
    const { warnings } = await connection.call("correctDate", { ...request, dry_run: true });
    if (warnings.length > 0 && warnedDate !== date) {
      setWarnedDate(date);
      throw new Error(`${warnings.join(". ")}. Check the date.`);
    }
    await connection.call("correctDate", request);
    showToast(`${prefix}: ${fullNumber} is now dated ${date}`);
  };
  return (
    <DialogButton
      label="Correct the date"
      title={`Correct the date of ${fullNumber} in ${prefix}`}
      if={may("operator")}
      action={warnedDate === undefined ? "Correct it" : "Correct it anyway"}
      save={correct}
    >
      <p>
        The number stays the same, and moves to the report for the month of the new date. The audit trail keeps the old
        date.
      </p>
      <Field label="Correct date" name="document_date" type="date" required />
      <ReasonField example="the invoice is dated 30 November" />
      <NameField />
    </DialogButton>
  );
}
