import { ChoiceField, Field } from "../../../tools/console/components/field.js";
import { FormDialog, type FormDialogProps } from "../../../tools/console/components/form-dialog.js";
import { useShared } from "../../../tools/console/state.js";
import type { One, User } from "../shop.js";

interface UserFormProps extends Pick<FormDialogProps, "showState"> {
  /** Absent to create a user. */
  readonly user?: User;
  readonly onClose: () => void;
  readonly onSaved?: (user: User) => void;
}

const STATES = [
  ["active", "yes"],
  ["inactive", "no"],
] as const;

export function UserForm({ user, showState, onClose, onSaved }: UserFormProps) {
  const { connection, showToast } = useShared();
  const save = async ({ email, name, age, state }: Readonly<Record<string, string>>): Promise<void> => {
    const { data } =
      user === undefined
        ? await connection.post<One<User>>("api/v1/users", { body: { email, name, age: Number(age) } })
        : await connection.put<One<User>>(
            `api/v1/users/${user.id}`,
            changedFields(user, { name, age: Number(age), active: state === "active" }),
          );
    showToast(user === undefined ? `${data.name} was added` : `${data.name} was updated`);
    onSaved?.(data);
  };
  const title = user === undefined ? "New customer" : `Change ${user.name}`;
  return (
    <FormDialog
      title={title}
      action={user === undefined ? "Add the customer" : "Save"}
      save={save}
      showState={showState}
      onClose={onClose}
    >
      <Field label="Name" name="name" required minLength={2} maxLength={100} defaultValue={user?.name} />
      {user === undefined && <Field label="E-mail" name="email" type="email" required maxLength={254} />}
      <div class="columns">
        <Field
          label="Age"
          name="age"
          type="number"
          required
          min={1}
          max={150}
          defaultValue={user && String(user.age)}
        />
        {user !== undefined && (
          <ChoiceField label="May order" name="state" choices={STATES} chosen={user.active ? "active" : "inactive"} />
        )}
      </div>
    </FormDialog>
  );
}

/** Returns only the edited fields, so that concurrent changes to others are kept. */
function changedFields(user: User, given: Readonly<Record<string, unknown>>): object {
  return Object.fromEntries(Object.entries(given).filter(([field, value]) => user[field as keyof User] !== value));
}
