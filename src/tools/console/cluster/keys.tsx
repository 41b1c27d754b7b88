import { useState } from "preact/hooks";
import type { Body } from "../../api-calls/responses.js";
import { Dialog } from "../components/dialog.js";
import { DialogButton } from "../components/dialog-button.js";
import { Empty, LoadState } from "../components/feedback.js";
import { ChoiceField, Field } from "../components/field.js";
import { type Column, Table } from "../components/table.js";
import { instant, sentence } from "../format.js";
import { useLoaded, useShared } from "../state.js";

/** A client that has API keys. */
type Holder = Body<"listKeys">["callers"][number];
type NewKey = Body<"makeKey">;

const ROLES = [
  ["drawer", "Draw numbers"],
  ["reader", "Read only"],
  ["operator", "Draw numbers and manage sequences"],
  ["administrator", "Full access"],
] as const;

const DAY_SECONDS = 86_400;

/** A client stays in the list after its keys are revoked. A new key with the same name gives it access again. */
function isRevoked({ keys }: Holder): boolean {
  return keys.length === 0;
}

/** Lists and manages the API keys that the cluster stores. */
export function Keys() {
  const { connection, patterns, showToast } = useShared();
  const [newKey, setNewKey] = useState<NewKey>();
  const load = (signal: AbortSignal) => connection.call("listKeys", { with_keyless: true }, { signal });
  const { value, error } = useLoaded(load, "keys");
  const create = async ({ name = "", role = "", prefixes = "" }: Readonly<Record<string, string>>): Promise<void> => {
    const listed = prefixes.split(/[\s,]+/).filter(Boolean);
    // The word would be read as a prefix, and the key could draw nothing.
    if (listed.some((one) => /^[Aa]ll$/.test(one))) throw new Error("To allow all sequences, leave “Sequences” empty.");
    setNewKey(await connection.call("makeKey", { name, role, prefixes: listed }, { isSingleUse: true }));
  };
  const replace = async ({ name }: Holder): Promise<void> => {
    setNewKey(await connection.call("rotateKey", { name, overlap_seconds: DAY_SECONDS }, { isSingleUse: true }));
  };
  const revoke = async ({ name }: Holder): Promise<void> => {
    await connection.call("endKey", { name }, { isSingleUse: true });
    showToast(`Revoked all keys of ${name}`);
  };
  const columns: readonly Column<Holder>[] = [
    { title: "Name", cell: ({ name }) => name, sortKey: ({ name }) => name },
    {
      title: "Permissions",
      cell: ({ role }) => ROLES.find(([word]) => word === role)?.[1] ?? role,
      sortKey: ({ role }) => role,
    },
    { title: "Sequences", cell: ({ prefixes }) => prefixes.join(", ") || "all sequences" },
    {
      title: "Newest key",
      cell: (holder) =>
        isRevoked(holder) ? <span class="bad-text">Revoked</span> : instant(holder.keys.at(-1)?.made_at ?? ""),
      class: "short",
    },
    {
      title: "Actions",
      cell: (holder) =>
        !isRevoked(holder) && (
          <span class="buttons">
            <DialogButton
              label="Replace"
              title={`New key for ${holder.name}`}
              action="Create a new key"
              save={() => replace(holder)}
            >
              <p>The old key works for one more day.</p>
            </DialogButton>
            <DialogButton
              label="Revoke"
              title={`Revoke the keys of ${holder.name}`}
              action="Revoke"
              isDangerous
              save={() => revoke(holder)}
            >
              <p>Clients that use these keys lose access immediately.</p>
            </DialogButton>
          </span>
        ),
    },
  ];
  return (
    <section class="card">
      <h2>Keys</h2>
      <LoadState of={{ value, error }} />
      {value?.callers.length === 0 && <Empty>No keys yet, apart from any in the nodes' settings.</Empty>}
      {value !== undefined && value.callers.length > 0 && (
        <Table label="Keys" rows={value.callers} columns={columns} keyOf={({ name }) => name} />
      )}
      <div class="actions">
        <DialogButton
          label="New key"
          title="New key"
          action="Create the key"
          isDisabled={value === undefined}
          save={create}
        >
          <Field label="Name" name="name" required maxLength={63} placeholder="erp" />
          <ChoiceField label="Permissions" name="role" choices={ROLES} />
          <Field
            label="Sequences"
            name="prefixes"
            hint="Such as INV, PO, acme:*. Leave it empty for all sequences."
            defaultValue={patterns[0]}
          />
          {value?.keyless !== undefined && <p class="failure">{sentence(value.keyless.warning)}</p>}
        </DialogButton>
      </div>
      {newKey !== undefined && (
        <Dialog title={`API key for ${newKey.name}`} dismissal="Done" onClose={() => setNewKey(undefined)}>
          <p>Copy it now. It won't be shown again.</p>
          <output class="preview">{newKey.key}</output>
        </Dialog>
      )}
    </section>
  );
}
