import { useLayoutEffect, useState } from "preact/hooks";
import { ANY, tenantOf } from "../../sequence/public/names.js";
import { readAgain } from "./read-again.js";

/** The current route, kept in the URL fragment so that every view can be linked to under any base path. */
export interface Address {
  /** ["sequences", "INV"] for #/sequences/INV. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
  /** The tenant of the sequence in the URL, or else the `tenant` query parameter. "" means all tenants. */
  readonly tenant: string;
}

function read(): Address {
  const [route = "", search = ""] = location.hash.replace(/^#\/?/, "").split("?");
  const path = route.split("/").filter(Boolean).map(decoded);
  const query = new URLSearchParams(search);
  const prefix = namedSequence(path, query.get("prefix"));
  const tenant = prefix === "" ? (query.get("tenant") ?? "") : tenantOf(prefix);
  return { path, query, tenant: tenant === ANY ? "" : tenant };
}

function namedSequence([page, item]: readonly string[], prefix: string | null | undefined): string {
  return (page === "sequences" ? item : prefix) ?? "";
}

/** Decodes a path segment, tolerating a stray % in a typed URL. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export function useAddress(): Address {
  const [address, setAddress] = useState(read);
  // useEffect would only listen after the first paint, and miss a navigation before it.
  useLayoutEffect(() => {
    const changed = () => setAddress(read());
    addEventListener("hashchange", changed);
    return () => removeEventListener("hashchange", changed);
  }, []);
  return address;
}

/**
 * Returns the query for the same view of another tenant. It keeps the search, month and filters, but drops the sequence
 * and the paging cursor, which only apply to the previous tenant.
 */
export function withOtherTenant(query: URLSearchParams, tenant: string): Record<string, string> {
  return { ...Object.fromEntries(query), prefix: "", after: "", tenant };
}

/** Builds a link to a page. It keeps the current tenant, unless the target names a sequence or another tenant. */
export function linkTo(path: readonly string[], query: Readonly<Record<string, string | undefined>> = {}): string {
  const tenant = namedSequence(path, query["prefix"]) === "" ? read().tenant : "";
  const given = Object.entries({ tenant, ...query }).filter((entry): entry is [string, string] => Boolean(entry[1]));
  const search = given.length === 0 ? "" : `?${new URLSearchParams(given)}`;
  return `#/${path.map(encodeURIComponent).join("/")}${search}`;
}

/** Opens the link of a search or a filter. Results that are already shown are read again. */
export function showResults(link: string): void {
  readAgain();
  location.hash = link;
}
