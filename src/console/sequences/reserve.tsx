import type { Body, Definition } from "../../admin/responses.js";
import { DialogButton } from "../components/dialog-button.js";
import { ChoiceField, Field, ScopeFields } from "../components/field.js";
import { span } from "../format.js";
import { useShared } from "../state.js";

const TIMES = [900, 3600, 86_400, 604_800].map((seconds) => [String(seconds), span(seconds)] as const);
const COUNT_MAX = 10_000;

interface ReserveProps {
  readonly definition: Definition;
  readonly onDone: () => void;
}

/** Holds numbers until it is certain that a document needs them. */
export function Reserve({ definition, onDone }: ReserveProps) {
  const { prefix } = definition;
  const { connection, showToast } = useShared();
  const reserve = async ({ count, ttl_seconds: ttl, ...place }: Readonly<Record<string, string>>): Promise<void> => {
    const body = { prefix, count: Number(count), ttl_seconds: Number(ttl), ...place };
    const { full_numbers: numbers } = await connection.post<Body<"reserve">>("api/v1/reservations", { body });
    const held = numbers.length === 1 ? `${numbers[0]} is` : `${numbers[0]} to ${numbers.at(-1)} are`;
    showToast(`${held} reserved for ${span(Number(ttl))}`);
    onDone();
  };
  return (
    <DialogButton label="Reserve" title={`Reserve numbers of ${prefix}`} action="Reserve" save={reserve}>
      <p>They are held for you. Any that you don't use in time are released automatically.</p>
      <div class="columns">
        <Field label="How many" name="count" type="number" required min={1} max={COUNT_MAX} defaultValue="1" />
        <ChoiceField label="For how long" name="ttl_seconds" choices={TIMES} />
        <ScopeFields definition={definition} />
      </div>
    </DialogButton>
  );
}
