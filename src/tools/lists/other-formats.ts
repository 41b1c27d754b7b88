// A list may have other documents' numbers too. Those that fit another format are never taken for misspelt ones.

import type { Definition } from "../../sequence/public/definitions.js";
import { ANY, localName, tenantOf, withTenant } from "../../sequence/public/names.js";
import type { Api } from "../api-calls/calls.js";
import { FORBIDDEN, unless } from "../api-calls/errors.js";
import { parseDefinition, readFormats, type SequenceFormats } from "../api-calls/format-history.js";
import { collect, items } from "../api-calls/pages.js";
import type { Definition as Config } from "../api-calls/responses.js";
import { DASHES, dashesOf } from "./number-lists/look-alikes.js";

const SEQUENCES_READ_MAX = 10_000;
/** Nodes without tenants reject a pattern as invalid. */
const UNLISTABLE = [...FORBIDDEN, "VALIDATION_ERROR"];

/** The formats of the other sequences, and this one's earlier formats once it is in use. */
export async function readOtherFormats(client: Api, definition: Definition): Promise<readonly Definition[]> {
  const others = await readNeighbours(client, definition, tenantOf(definition.prefix));
  return [...others.map((other) => parseDefinition(other.prefix, other)), ...(await readEarlier(client, definition))];
}

interface TwinOptions {
  /** Whose sequences to read, besides those without a tenant. Default: the sequence's own tenant. */
  readonly tenant?: string;
  /** Whether the sequence's own earlier formats count as others, because the list is only read in the current one. */
  readonly withEarlier?: boolean;
}

/** The other formats that have a dash which these lack, such as N–{SEQ:4} beside N-{SEQ:4}. */
export async function readDashTwins(
  client: Api,
  formats: SequenceFormats["formats"],
  { tenant = tenantOf(formats[0].prefix), withEarlier = false }: TwinOptions = {},
): Promise<readonly Definition[]> {
  const own = dashesOf(formats);
  if (own.length === 0) return [];
  const hasOtherDash = (...texts: readonly string[]) => {
    return texts.some((text) => text.match(DASHES)?.some((dash) => !own.includes(dash)));
  };
  // Filter first, so that an unrelated sequence with newer settings doesn't stop the command.
  const twins = (await readNeighbours(client, formats[0], tenant))
    .filter((other) => hasOtherDash(localName(other.prefix), other.format_template, other.separator))
    .map((other) => parseDefinition(other.prefix, other));
  const earlier = withEarlier ? await readEarlier(client, formats[0]) : [];
  const all = [...twins, ...earlier.filter((format) => hasOtherDash(...dashesOf([format])))];
  // Thousands of tenants may have a copy of one format.
  const keyOf = ({ prefix, template, padding, separator }: Definition) =>
    JSON.stringify([localName(prefix), template, padding, separator]);
  return [...new Map(all.map((format) => [keyOf(format), format])).values()];
}

async function readNeighbours(client: Api, { prefix }: Definition, tenant: string): Promise<readonly Config[]> {
  const lists: (readonly Config[])[] = [];
  for (const owner of new Set(["", tenant])) {
    const listed = collect(items(client, "listSequences", { prefix: withTenant(owner, ANY) }), SEQUENCES_READ_MAX);
    lists.push((await unless(UNLISTABLE, listed))?.entries ?? []);
  }
  return lists.flat().filter((other) => localName(other.prefix) !== localName(prefix));
}

async function readEarlier(client: Api, { prefix, version }: Definition): Promise<readonly Definition[]> {
  if (version <= 1 || (await client.call("getStatus", { prefix })).total_generated === 0) return [];
  return (await unless(FORBIDDEN, readFormats(client, prefix)))?.formats.slice(1) ?? [];
}
