import type { Gap } from "../../../api-calls/responses.js";
import { DialogButton } from "../../components/dialog-button.js";
import { Field, NameField, ReasonField } from "../../components/field.js";
import { useShared } from "../../state.js";

/** A button and dialog that give skipped numbers, or some of them, a new reason. */
export function ExplainGap({ prefix, gap }: { readonly prefix: string; readonly gap: Gap }) {
  const { connection, may, showToast } = useShared();
  const { period, scope_key: scopeKey, epoch, first_counter: first, last_counter: last } = gap;
  // The fields take plain counters, which differ from the texts of a counter with letters.
  const canSplit = first < last && gap.first_counter_text === String(first) && gap.last_counter_text === String(last);
  const explain = async (fields: Readonly<Record<string, string>>): Promise<void> => {
    const { reason = "", generated_by: person, first_counter: from = first, last_counter: to = last } = fields;
    const counters = { first_counter: Number(from), last_counter: Number(to) };
    const request = { prefix, period, scope_key: scopeKey, epoch, ...counters, reason, generated_by: person };
    await connection.call("explainGap", request, { isSingleUse: true });
    showToast(`Your explanation for the gap in ${prefix} was recorded`);
  };
  const range = { type: "number", min: first, max: last, required: true } as const;
  return (
    <DialogButton
      label="Explain"
      title={`Explain a gap in ${prefix}`}
      action="Save explanation"
      if={may("drawer", "allSites")}
      save={explain}
    >
      <p>Your explanation becomes the gap's reason, here and in reports. The audit trail keeps the earlier one.</p>
      {canSplit && <Field label="First number" name="first_counter" defaultValue={String(first)} {...range} />}
      {canSplit && <Field label="Last number" name="last_counter" defaultValue={String(last)} {...range} />}
      <ReasonField example="the forms were spoilt" />
      <NameField />
    </DialogButton>
  );
}
