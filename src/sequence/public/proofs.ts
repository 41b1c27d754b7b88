// The entry point for checking exports and reports without a node (../README.md).

export { EarlierRecords, type Links, nextLink, withoutLinks } from "../machine/audit/hash-link.js";
export { differences, FigureCheck, type SavedReport, type ZoneLookup } from "../report/figure-check.js";
