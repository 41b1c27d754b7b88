import { useState } from "preact/hooks";
import { isLocal } from "../api/connection.js";
import { Dialog, DialogActions } from "./dialog.js";

interface KeyDialogProps {
  readonly reason: string;
  readonly onKey: (key: string) => void;
  readonly onClose: () => void;
}

export function KeyDialog({ reason, onKey, onClose }: KeyDialogProps) {
  const [key, setKey] = useState("");
  const submit = (event: Event): void => {
    event.preventDefault();
    if (key.trim() !== "") onKey(key.trim());
  };
  return (
    <Dialog title="Sign in with a key" onClose={onClose}>
      <form onSubmit={submit}>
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
        <p class="hint">
          {isLocal() ? (
            <>
              A local cluster from <code>npm start</code> accepts the key <code>admin-demo</code>.
            </>
          ) : (
            "Your administrator can give you one."
          )}{" "}
          You stay signed in until you close this tab.
        </p>
        <DialogActions action="Use this key" onClose={onClose} />
      </form>
    </Dialog>
  );
}
