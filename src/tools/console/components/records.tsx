import type { AuditEntry } from "../../api-calls/responses.js";
import { describeNumbers, recordText } from "../api/audit-record.js";
import { instant } from "../format.js";
import { NumberLink } from "./number-link.js";

interface RecordsProps {
  readonly records: readonly AuditEntry[];
  /** A line's first number links to its page. */
  readonly hasLinks?: true;
}

/** Lists audit records, one per line. */
export function Records({ records, hasLinks }: RecordsProps) {
  return (
    <ol class="log">
      {records.map((record) => (
        <li key={record.message_id}>
          <time>{instant(record.time)}</time>{" "}
          {describeNumbers(record) !== "" && <span class="sequence">{record.prefix}</span>}{" "}
          {hasLinks ? <LinkedText record={record} /> : recordText(record)}
        </li>
      ))}
    </ol>
  );
}

function LinkedText({ record }: { readonly record: AuditEntry }) {
  const { prefix, first_full_number: first = "" } = record;
  return (
    <>
      {first !== "" && <NumberLink prefix={prefix} text={first} />}
      {recordText(record).slice(first.length)}
    </>
  );
}
