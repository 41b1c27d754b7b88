import { useState } from "preact/hooks";
import { propertiesOf } from "../../../lib/properties.js";
import { instant } from "../format.js";
import { useShared } from "../state.js";
import type { OpenWrite } from "./open-writes.js";
import { ADVICE } from "./use-write.js";

/** Each write's name for users, by the last part of its path. */
const NAMES = new Map([
  ["next", "a draw"],
  ["reservations", "a reservation"],
  ["reset", "the next number"],
  ["orders", "an order"],
  ["credit-notes", "a credit note"],
  ["changes", "a stock change"],
]);

/** Warns about the writes whose outcome was unknown when the page was reloaded. */
export function EarlierWrites() {
  const { connection } = useShared();
  return (
    <>
      {connection.openWrites.earlier.map((write) => (
        <EarlierWrite key={write.id} write={write} />
      ))}
    </>
  );
}

function EarlierWrite({ write: { id, path, sentAt, subject, request } }: { readonly write: OpenWrite }) {
  const { connection, showToast, reloadPage } = useShared();
  const [{ isBusy, isDismissed, error }, setState] = useState<{ isBusy?: true; isDismissed?: true; error?: Error }>({});
  const send = async (): Promise<void> => {
    setState({ isBusy: true });
    try {
      const response = propertiesOf(await connection.post(path, request));
      const result = propertiesOf(response["data"] ?? response);
      const number = result["full_number"] ?? result["number"] ?? result["invoice_number"];
      showToast(number ? `It went through: ${number}` : "It went through");
      reloadPage();
    } catch (failure) {
      setState({ error: failure as Error });
    }
  };
  const dismiss = (): void => {
    connection.openWrites.forget(id);
    setState({ isDismissed: true });
  };
  if (isDismissed) return null;
  const name = NAMES.get(path.split("/").at(-1) ?? "") ?? `a change (${path.replace("api/v1/", "")})`;
  return (
    <p class="failure no-print" role="alert">
      <span>
        <strong>This may have gone through.</strong> You sent {subject ? `${name} for ${subject}` : name} at{" "}
        {instant(sentAt)}, before the page was reloaded. {request ? ADVICE.retry : ADVICE.stale}
        {error && ` The retry failed: ${error.message}`}
      </span>
      {request && (
        <button type="button" disabled={isBusy} onClick={() => void send()}>
          Send again
        </button>
      )}
      <button type="button" disabled={isBusy} onClick={dismiss}>
        Dismiss
      </button>
    </p>
  );
}
