import { shellWord } from "../../lib/shell-word.js";
import { ANY, withTenant } from "../../sequence/public/names.js";
import type { Api } from "../api-calls/calls.js";
import { FORBIDDEN, unless } from "../api-calls/errors.js";
import { readConfig } from "../api-calls/format-history.js";
import { collect, items, PAGE } from "../api-calls/pages.js";
import type { AuditEntry } from "../api-calls/responses.js";

/** The kinds of audit records that can give out numbers. "takenOver" is an import. */
const ISSUING = ["drawn", "takenOver", "reserved", "confirmed"];

/**
 * Builds the advice for continuing a deleted sequence after its last number. The suggested value comes from the latest
 * audit records and may be too low. That is safe: the node then rejects the reset, and names the right value.
 */
export async function continuationAdvice(client: Api, prefix: string): Promise<string> {
  const isIssue = ({ kind, ranges }: AuditEntry) => ISSUING.includes(kind) && ranges?.length;
  const latest = collect(items(client, "listRecords", { prefix, order: "desc" }), PAGE, isIssue);
  const issues = (await unless([...FORBIDDEN, "NOT_FOUND"], latest))?.entries ?? [];
  // The advice is for the series that issued the newest number.
  const { period = "", scope_key: scopeKey = "", epoch } = issues[0] ?? {};
  const same = issues.filter(
    (one) => (one.period ?? "") === period && (one.scope_key ?? "") === scopeKey && one.epoch === epoch,
  );
  const counters = same.map(({ ranges }) => ranges?.at(-1)?.last_counter ?? 0);
  const [, field, value] = /^(\w+)=(.*)$/s.exec(scopeKey) ?? [];
  const words = [
    `folio reset ${prefix} ${counters.length === 0 ? "LAST" : Math.max(...counters)}`,
    period !== "" && `--period ${period}`,
    value !== undefined &&
      `--${field === "site" || field === "partition" ? field : "document-type"} ${shellWord(value)}`,
    "--reason TEXT",
  ];
  const others = scopeKey === "" && same.length === issues.length ? "" : ", and the same for each other counter in use";
  return `To continue after its last number, import all its numbers, or run ${words.filter(Boolean).join(" ")}${others}`;
}

export async function deletedWarning(client: Api, prefix: string): Promise<string> {
  return `Warning: ${prefix} was deleted, and can repeat its earlier numbers. ${await continuationAdvice(client, prefix)}`;
}

/** A warning for each deleted sequence that adding these tenants would create again. */
export async function restartWarnings(client: Api, ids: readonly string[]): Promise<readonly string[]> {
  const warnings: string[] = [];
  for await (const { prefix: name, per_tenant: isShared } of items(client, "listSequences", { prefix: ANY })) {
    for (const prefix of isShared ? ids.map((id) => withTenant(id, name)) : []) {
      const config = await unless(["NOT_FOUND"], readConfig(client, prefix));
      if (config?.was_deleted) warnings.push(await deletedWarning(client, prefix));
    }
  }
  return warnings;
}
