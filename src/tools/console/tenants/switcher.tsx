import { useState } from "preact/hooks";
import { first, items } from "../../api-calls/pages.js";
import type { Tenant } from "../../api-calls/responses.js";
import type { Connection } from "../api/connection.js";
import { Dialog } from "../components/dialog.js";
import { Opener } from "../components/dialog-button.js";
import { Empty, LoadState } from "../components/feedback.js";
import { linkTo, useAddress, withOtherTenant } from "../router.js";
import { useDebounced, useLoaded, useShared } from "../state.js";
import { AddTenant } from "./tenant-actions.js";

const SHOWN_MAX = 50;
const EVERY_MS = 10_000;

/**
 * Polls the chosen tenant, to learn whether it is suspended. If none is chosen, it loads the first tenant, to learn
 * whether there are any. The value is undefined if no tenant is found.
 */
export function useTenant(connection: Connection, id: string, principal: string | undefined) {
  const isWanted = ({ tenant }: Tenant) => id === "" || tenant === id;
  const query = id === "" ? { limit: 1 } : { search: id };
  const find = (signal: AbortSignal) => first(items(connection.until(signal), "listTenants", query), isWanted);
  return useLoaded(find, `${id} ${principal}`, EVERY_MS);
}

/** Shows whose data the pages show, and switches to another tenant. @param page where a switch leads */
export function TenantSwitcher({ page }: { readonly page: string }) {
  const { tenant, isFixed } = useShared();
  const name = tenant || "All tenants";
  if (isFixed) return <strong class="tenant">{name}</strong>;
  return (
    <div class="switcher">
      <Opener label={name} name={`${name}: switch tenant`} class="tenant">
        {(close) => <TenantList page={page} onClose={close} />}
      </Opener>
    </div>
  );
}

function TenantList({ page, onClose }: { readonly page: string; readonly onClose: () => void }) {
  const { connection, tenant: current } = useShared();
  const { path, query } = useAddress();
  // If the switch stays on the same page, keep its search and filters.
  const view = path.join("/") === page ? query : new URLSearchParams();
  const [text, setText] = useState("");
  const search = useDebounced(text.trim(), 150);
  const { value, error } = useLoaded(async (signal) => {
    const found: Tenant[] = [];
    for await (const one of items(connection.until(signal), "listTenants", { search })) {
      found[one.tenant === search ? "unshift" : "push"](one);
      // Keep reading until the exact match turns up. A search for "1" matches many ids, and tenant "1" may come late.
      if (found.length > SHOWN_MAX && (search === "" || found[0]?.tenant === search)) break;
    }
    return found;
  }, search);
  // Hide stale results while the search is debounced, so that a quick Enter can't pick the wrong tenant.
  const found = search === text.trim() ? value : undefined;
  const choices = [...(text === "" ? [{ tenant: "", suspended: false }] : []), ...(found ?? []).slice(0, SHOWN_MAX)];
  // The arrow keys move between the search box and the tenants. Enter in the box picks the first tenant.
  const move = (event: KeyboardEvent): void => {
    const stops = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>("input, a")];
    const place = stops.indexOf(event.target as HTMLElement);
    if (event.key === "Enter" && place === 0) stops[1]?.click();
    else if (event.key === "ArrowDown" || event.key === "ArrowUp")
      stops[place + (event.key === "ArrowUp" ? -1 : 1)]?.focus();
    else return;
    event.preventDefault();
  };
  return (
    <Dialog title="Switch tenant" dismissal="Close" onClose={onClose}>
      <search onKeyDown={move}>
        <input
          type="search"
          aria-label="Find a tenant"
          placeholder="Find a tenant"
          maxLength={64}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <ul>
          {choices.map(({ tenant, suspended }) => (
            <li key={tenant}>
              <a
                href={linkTo([page], withOtherTenant(view, tenant))}
                aria-current={tenant === current}
                onClick={onClose}
              >
                {tenant || "All tenants"} {suspended && <span class="bad-text">suspended</span>}
              </a>
            </li>
          ))}
        </ul>
      </search>
      <LoadState of={{ value, error }} />
      {found?.length === 0 && <Empty>No tenant matches.</Empty>}
      {found !== undefined && found.length > SHOWN_MAX && <Empty>There are more. Type to find them.</Empty>}
      <AddTenant onAdded={onClose} />
    </Dialog>
  );
}
