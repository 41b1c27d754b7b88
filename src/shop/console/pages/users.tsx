import { useState } from "preact/hooks";
import { DialogButton, Opener } from "../../../tools/console/components/dialog-button.js";
import { Empty, Failure } from "../../../tools/console/components/feedback.js";
import { type Column, Table } from "../../../tools/console/components/table.js";
import { instant } from "../../../tools/console/format.js";
import { linkTo } from "../../../tools/console/router.js";
import { useDebounced, useLoaded, useShared } from "../../../tools/console/state.js";
import { Pager } from "../parts/pager.js";
import { UserForm } from "../parts/user-form.js";
import type { List, User } from "../shop.js";

const PAGE = 20;
const EVERY_MS = 3000;

/**
 * Lists customers, with a search by name or email address. `may(role, "everything")` asks whether the API key has that
 * role, and isn't restricted to some sites or prefixes.
 */
export function UsersPage({ query }: { readonly query: URLSearchParams }) {
  const { connection, may } = useShared();
  const searched = query.get("search") ?? "";
  const active = query.get("active") ?? "";
  const [search, setSearch] = useState(searched);
  const wanted = useDebounced(search.trim());
  // A new search starts at its first page.
  const cursor = wanted === searched ? (query.get("cursor") ?? "") : "";
  const params = { search: wanted, active, cursor, page_size: PAGE };
  const { value, error } = useLoaded<List<User>>(
    (signal) => connection.get("api/v1/users", { query: params, signal }),
    JSON.stringify(params),
    EVERY_MS,
  );
  return (
    <>
      <div class="title">
        <h1>Customers</h1>
        <input
          type="search"
          aria-label="Find a customer by name or e-mail address"
          placeholder="Name or e-mail"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
        <select
          class="filter"
          aria-label="Which customers"
          value={active}
          onChange={(event) => {
            location.hash = linkTo(["users"], { search: wanted, active: event.currentTarget.value });
          }}
        >
          <option value="">all customers</option>
          <option value="true">active</option>
          <option value="false">inactive</option>
        </select>
        <Opener label="New customer" class="primary" if={may("drawer", "everything")}>
          {(close) => <UserForm onClose={close} />}
        </Opener>
      </div>
      <Failure error={error} />
      {value !== undefined && (
        <>
          <UserTable users={value.data} isFiltered={wanted !== "" || active !== ""} />
          <Pager meta={value.meta} path="users" query={{ search: wanted, active }} />
        </>
      )}
    </>
  );
}

interface TableProps {
  readonly users: readonly User[];
  readonly isFiltered: boolean;
}

function UserTable({ users, isFiltered }: TableProps) {
  const { connection, may, showToast } = useShared();
  const [changing, setChanging] = useState<User>();
  const remove = async ({ id, name }: User): Promise<void> => {
    await connection.delete(`api/v1/users/${id}`);
    showToast(`${name} was deleted`);
  };
  if (users.length === 0) {
    return (
      <Empty>{isFiltered ? "No customer matches." : "There are no customers yet. Add one to start ordering."}</Empty>
    );
  }
  const columns: readonly Column<User>[] = [
    {
      title: "Customer",
      cell: (user) => (
        <>
          <a href={linkTo(["orders"], { user_id: String(user.id) })}>{user.name}</a>
          {!user.active && <span class="status cancelled">may not order</span>}
          <span class="aside">{user.email}</span>
        </>
      ),
      sortKey: ({ name }) => name,
    },
    { title: "Age", cell: ({ age }) => age, sortKey: ({ age }) => age, class: "number wide" },
    {
      title: "Since",
      cell: ({ created_at: time }) => instant(time),
      sortKey: ({ created_at: time }) => time,
      class: "wide",
    },
    {
      title: "Actions",
      cell: (user) =>
        may("drawer", "everything") && (
          <span class="buttons">
            <button type="button" aria-label={`Change ${user.name}`} onClick={() => setChanging(user)}>
              Change
            </button>
            <DialogButton
              label="Delete"
              name={`Delete ${user.name}`}
              title={`Delete ${user.name}`}
              action="Delete"
              isDangerous
              save={() => remove(user)}
            >
              <p>Their orders and invoices are kept. The address {user.email} can't be reused.</p>
            </DialogButton>
          </span>
        ),
    },
  ];
  return (
    <>
      <Table label="Customers" rows={users} columns={columns} keyOf={({ id }) => id} />
      {changing !== undefined && <UserForm user={changing} onClose={() => setChanging(undefined)} />}
    </>
  );
}
