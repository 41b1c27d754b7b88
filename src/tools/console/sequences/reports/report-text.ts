// A separate bundle (scripts/console.mjs), because the first page shows no report.
// biome-ignore lint/performance/noBarrelFile: the entry point of a bundle
export {
  auditorFile,
  closingWarnings,
  recordsQuery,
  reportDocument,
  reportName,
} from "../../../api-calls/period-report.js";
export {
  mayHaveUnconfirmed,
  ownedText,
  readUnconfirmedOf,
  readUnsettled,
  settlingAdvice,
  unconfirmedText,
} from "../../../api-calls/unconfirmed.js";
export { checkUnfinished } from "../../../lists/unfinished.js";
