// A separate bundle (scripts/console.mjs), because the first page shows no report.
export { closingWarnings, reportDocument } from "../../admin/period-report.js";
