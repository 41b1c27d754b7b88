import type { Definition } from "../../sequence/definition/definition.js";
import { EMPTY_SCOPE } from "../../sequence/definition/template/template.js";
import type { AuditRecord } from "../../sequence/query.js";
import { scopeValuesOf } from "../../sequence/state/series-identity.js";
import type { Backend } from "../backend.js";

/** Copies the site, partition and document type of a draw to a later record about the same number. */
export function placedAs({ site, partition, documentType }: AuditRecord, change: AuditRecord): AuditRecord {
  return {
    ...change,
    ...(site === undefined ? {} : { site }),
    ...(partition === undefined ? {} : { partition }),
    ...(documentType === undefined ? {} : { documentType }),
  };
}

/** These callers expect each release to name the site that held the number. */
export async function withSites(
  backend: Backend,
  { prefix, scope }: Pick<Definition, "prefix" | "scope">,
  records: readonly AuditRecord[],
): Promise<readonly AuditRecord[]> {
  const placed: AuditRecord[] = [];
  for (const record of records) {
    const counter = record.kind === "released" ? record.ranges?.[0]?.first : undefined;
    const draw = counter === undefined ? undefined : await drawBefore(record, counter);
    placed.push(draw === undefined ? record : placedAs(draw, record));
  }
  return placed;

  async function drawBefore({ messageId, period = "", scopeKey = "" }: AuditRecord, counter: number) {
    const place = scopeValuesOf(scope, scopeKey) ?? EMPTY_SCOPE;
    const { answer } = await backend.query({ kind: "counter", prefix, counter, period, scope: place }, "local");
    const lives = answer.kind === "number" ? answer.numbers : [];
    return lives.find(({ changes }) => changes.some((change) => change.messageId === messageId))?.draw;
  }
}
