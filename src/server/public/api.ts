// The entry point for the API's types and names (../README.md). The console imports it, so it must load in a browser.

export { AUDIT_COLUMNS } from "../api/audit/export-columns.js";
export { mayActAs, ROLE_MEANINGS, ROLES, type Role } from "../api/auth/roles.js";
export type { Requests, Responses } from "../api/endpoints.js";
export type { PeriodReport } from "../api/periods/report-schema.js";
export { PUBLIC_NAMES, toSettingChange } from "../api/schema/setting-names.js";
