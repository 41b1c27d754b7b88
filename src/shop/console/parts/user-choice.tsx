import { useState } from "preact/hooks";
import { Opener } from "../../../tools/console/components/dialog-button.js";
import { Failure } from "../../../tools/console/components/feedback.js";
import { readAgain } from "../../../tools/console/read-again.js";
import { useDebounced, useLoaded, useShared } from "../../../tools/console/state.js";
import type { List, User } from "../shop.js";
import { UserForm } from "./user-form.js";

/** How many matching customers are offered. */
const SHOWN = 5;

export type Buyer = Pick<User, "id"> & Partial<User>;

interface UserChoiceProps {
  readonly chosen: Buyer | undefined;
  readonly onChoose: (user: Buyer) => void;
}

/** Asks for the customer's id, since an external user service offers no list. */
export function UserNumber({ onChoose }: { readonly onChoose: (user: Buyer | undefined) => void }) {
  const choose = (typed: string) => onChoose(/^[1-9][0-9]{0,14}$/.test(typed) ? { id: Number(typed) } : undefined);
  return (
    <fieldset class="card choices">
      <legend>Customer</legend>
      <label>
        Customer id in the user service
        <input type="text" inputMode="numeric" onInput={({ currentTarget }) => choose(currentTarget.value)} />
      </label>
    </fieldset>
  );
}

/** Chooses an order's customer: an existing user or a new one. */
export function UserChoice({ chosen, onChoose }: UserChoiceProps) {
  const { connection, may } = useShared();
  const [search, setSearch] = useState("");
  const wanted = useDebounced(search.trim());
  const { value, error } = useLoaded<List<User>>(
    (signal) => connection.get("api/v1/users", { query: { search: wanted, active: "true", page_size: SHOWN }, signal }),
    wanted,
  );
  const found = value?.data ?? [];
  const shown = chosen === undefined || found.some(({ id }) => id === chosen.id) ? found : [chosen, ...found];
  return (
    <fieldset class="card choices">
      <legend>Customer</legend>
      <div class="search">
        <input
          type="search"
          aria-label="Find a customer"
          placeholder="Name or e-mail"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
        <Opener label="New customer" if={may("drawer", "everything")}>
          {(close) => <UserForm showState={readAgain} onClose={close} onSaved={onChoose} />}
        </Opener>
      </div>
      <Failure error={error} />
      {value !== undefined && shown.length === 0 && (
        <p class="aside">{wanted === "" ? "There are no customers yet: add one." : "No customer matches."}</p>
      )}
      {shown.map((user) => (
        <label key={user.id} class="check">
          <input type="radio" name="user" checked={user.id === chosen?.id} onChange={() => onChoose(user)} />
          <span>
            {user.name} <span class="aside">{user.email}</span>
          </span>
        </label>
      ))}
    </fieldset>
  );
}
