import type { AuditEntry } from "../../admin/responses.js";
import { describeNumbers, recordText } from "../api/audit-record.js";
import { instant } from "../format.js";

/** Lists audit records, one per line. */
export function Records({ records }: { readonly records: readonly AuditEntry[] }) {
  return (
    <ol class="log">
      {records.map((record) => (
        <li key={record.message_id}>
          <time>{instant(record.time)}</time>{" "}
          {describeNumbers(record) !== "" && <span class="sequence">{record.prefix}</span>} {recordText(record)}
        </li>
      ))}
    </ol>
  );
}
