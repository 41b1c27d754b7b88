import { useState } from "preact/hooks";
import { first, items } from "../../api-calls/pages.js";
import { CallFailure } from "../api/connection.js";
import { DialogButton } from "../components/dialog-button.js";
import { Field, ReasonField } from "../components/field.js";
import { sentence } from "../format.js";
import { loadLists } from "../import/load-lists.js";
import { linkTo } from "../router.js";
import { useShared } from "../state.js";

/** Gives a tenant its copies of the shared sequences, and switches to it. */
export function AddTenant({ onAdded }: { readonly onAdded?: () => void }) {
  const { connection, may, showToast } = useShared();
  /** The id that the user was warned about because it differs from an existing one only in letter case. */
  const [warned, setWarned] = useState<string>();
  /** The id that the user was warned about because adding it would restart a deleted sequence. */
  const [deleted, setDeleted] = useState<string>();
  const add = async ({ tenant: id = "" }: Readonly<Record<string, string>>): Promise<void> => {
    const isTwin = ({ tenant }: { tenant: string }) => tenant !== id && tenant.toLowerCase() === id.toLowerCase();
    const twin = await first(items(connection, "listTenants", { search: id }), isTwin);
    if (twin !== undefined && warned !== id) {
      setWarned(id);
      throw new Error(`${twin.tenant} already exists. If ${id} is a different company, choose “Add tenant” again.`);
    }
    const { created, restarted, warning } = await connection
      .call("addTenant", { tenant: id, restart_deleted: deleted === id })
      .catch(async (failure: unknown) => {
        // If one of the tenant's sequences was deleted, adding the tenant again would restart it at its first number.
        // The node rejects that without `restart_deleted`, so warn the user, and set the flag if they submit again.
        if (!(failure instanceof CallFailure) || failure.field !== "restart_deleted") throw failure;
        const warnings = await (await loadLists()).restartWarnings(connection, [id]);
        setDeleted(id);
        throw new Error([...warnings, "To start over instead, choose “Add tenant” again."].join(". "));
      });
    if (restarted.length > 0)
      showToast(`${restarted.join(", ")} had been deleted. Import its old numbers, or they repeat.`, "bad");
    else if (warning !== undefined && twin === undefined) showToast(sentence(warning), "bad");
    else showToast(created.length === 0 ? `${id} already has every shared sequence` : `Created ${created.join(", ")}`);
    location.hash = linkTo(["sequences"], { tenant: id });
    onAdded?.();
  };
  return (
    <DialogButton
      label="Add a tenant"
      title="Add a tenant"
      action="Add tenant"
      if={may("operator", "everything")}
      save={add}
    >
      <p>It gets its own copy of every shared sequence. Import its old numbers before its first draw.</p>
      <Field label="Tenant id" name="tenant" required maxLength={64} hint="Letter case counts. It can't be changed." />
    </DialogButton>
  );
}

/** Suspends the chosen tenant, or resumes it. */
export function Suspension() {
  const { connection, may, tenant, isSuspended, showToast } = useShared();
  const action = isSuspended ? "Resume" : "Suspend";
  const title = `${action} ${tenant}`;
  const save = async ({ reason = "" }: Readonly<Record<string, string>>): Promise<void> => {
    await connection.call(isSuspended ? "resumeTenant" : "suspendTenant", { tenant, reason });
    showToast(`${tenant} was ${isSuspended ? "resumed" : "suspended"}`);
  };
  return (
    // If another administrator suspends or resumes the tenant first, the changed `key` remounts the button and closes
    // its dialog. Otherwise an open Suspend dialog would turn into Resume.
    <DialogButton
      key={title}
      label={`${action} tenant`}
      title={title}
      action={action}
      isDangerous={!isSuspended}
      if={tenant !== "" && may("administrator")}
      save={save}
    >
      <p>
        {isSuspended ? "Its sequences continue where they stopped." : "It gets no new numbers until you resume it."}
      </p>
      <ReasonField example={isSuspended ? "the contract was renewed" : "the contract has ended"} />
    </DialogButton>
  );
}
