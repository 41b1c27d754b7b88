import { rejectsKey } from "../../../api-calls/errors.js";
import { ChoiceField, Field, ScopeFields } from "../../components/field.js";
import { FormDialog, type FormDialogProps } from "../../components/form-dialog.js";
import { instant, span } from "../../format.js";
import { useShared } from "../../state.js";
import type { TaskProps } from "../counter/next-number.js";
import { useClosedDayWarning } from "./use-drawing.js";

const TIMES = [900, 3600, 86_400, 604_800].map((seconds) => [String(seconds), span(seconds)] as const);
const COUNT_MAX = 10_000;

/** Holds numbers until it is certain that a document needs them. */
export function Reserve({ definition, onClose }: TaskProps & { readonly onClose: () => void }) {
  const { prefix } = definition;
  const { connection, showToast } = useShared();
  const { warnOnce, isWarned } = useClosedDayWarning();
  const action = isWarned ? "Reserve anyway" : "Reserve";
  const reserve: FormDialogProps["save"] = async ({ count, ttl_seconds: ttl, ...scope }, { key, isRetry, dropKey }) => {
    if (!isRetry) await warnOnce({ prefix });
    const request = { prefix, count: Number(count), ttl_seconds: Number(ttl), ...scope };
    const reserved = await connection.call("reserve", request, { idempotencyKey: key }).catch((failure: unknown) => {
      // The cluster may remember too many keys. A retry must keep its key, because the first attempt may have succeeded.
      if (isRetry || !rejectsKey(failure)) throw failure;
      dropKey();
      return connection.call("reserve", request, { isSingleUse: true });
    });
    const { full_numbers: numbers, expires_at: expiry } = reserved;
    const held = numbers.length === 1 ? `${numbers[0]} is` : `${numbers[0]} to ${numbers.at(-1)} are`;
    showToast(`${held} reserved ${isRetry ? `until ${instant(expiry)}` : `for ${span(Number(ttl))}`}`);
  };
  return (
    <FormDialog title={`Reserve numbers of ${prefix}`} action={action} isRepeatable save={reserve} onClose={onClose}>
      <p>They are held for you. Any that you don't use in time are released automatically.</p>
      <div class="columns">
        <Field label="How many" name="count" type="number" required min={1} max={COUNT_MAX} defaultValue="1" />
        <ChoiceField label="For how long" name="ttl_seconds" choices={TIMES} />
        <ScopeFields definition={definition} />
      </div>
    </FormDialog>
  );
}
