import { useState } from "preact/hooks";
import { isLocal, isSendableKey } from "../api/connection.js";
import { useShared } from "../state.js";
import { Dialog, DialogActions } from "./dialog.js";

interface KeyDialogProps {
  readonly reason: string;
  readonly onKey: (key: string) => void;
  readonly onClose: () => void;
}

export function KeyDialog({ reason, onKey, onClose }: KeyDialogProps) {
  const [key, setKey] = useState("");
  const { connection } = useShared();
  const [check, setCheck] = useState<"running" | "failed">();
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const typed = key.trim();
    if (typed === "" || check === "running") return;
    setCheck("running");
    if (!isSendableKey(typed) || (await connection.rejectsKey(typed))) setCheck("failed");
    else onKey(typed);
  };
  return (
    <Dialog title="Sign in with a key" onClose={onClose}>
      <form onSubmit={(event) => void submit(event)}>
        <p>{reason}</p>
        {/* Password managers store the key under this user name. */}
        <input type="hidden" name="username" autocomplete="username" value="folio" />
        <label>
          Key
          <input
            type="password"
            name="key"
            autocomplete="current-password"
            value={key}
            onInput={(event) => setKey(event.currentTarget.value)}
            required
          />
        </label>
        {check === "failed" && (
          <p class="failure" role="alert">
            This key isn't valid. It may be mistyped, expired or revoked.
          </p>
        )}
        <p class="hint">
          {isLocal() ? (
            <>
              A local cluster from <code>npm start</code> accepts the key <code>admin-demo</code>, unless it has its
              own.
            </>
          ) : (
            "Your administrator can give you one."
          )}{" "}
          You stay signed in until you close this tab.
        </p>
        <DialogActions action="Use this key" isBusy={check === "running"} onClose={onClose} />
      </form>
    </Dialog>
  );
}
