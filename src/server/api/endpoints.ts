import type { Static } from "typebox";
import { LIST_CHECKPOINTS } from "./audit/checkpoints.js";
import { EXPLAIN, EXPLAIN_GAP } from "./audit/explain.js";
import type { exportQuery } from "./audit/export.js";
import { LIST_GAPS, LIST_UNCONFIRMED } from "./audit/gaps.js";
import { LIST_ALL_RECORDS, LIST_RECORDS } from "./audit/list.js";
import { SUMMARISE_NUMBERS } from "./audit/summary.js";
import { VALIDATE_NUMBERS } from "./audit/validate.js";
import { CHANGE_KEY, CREATE_KEY, LIST_KEYS, REVOKE_KEY, ROTATE_KEY } from "./cluster/api-keys.js";
import { type backupRequest, NOTE_BACKUP } from "./cluster/backup.js";
import { SET_CLOCK_BACK } from "./cluster/clock.js";
import {
  ADD_MEMBER,
  DISMISS_CLUSTER,
  PROMOTE_MEMBER,
  REMOVE_MEMBER,
  TRANSFER_LEADERSHIP,
  TRUST_MEMBER,
} from "./cluster/members.js";
import { END_SKIPPING, GET_INCOMPLETENESS, GET_SKIPPING, LIST_PAUSED, RESUME_SEQUENCE } from "./cluster/pause.js";
import { CHANGE_SETTINGS } from "./cluster/settings.js";
import { GET_CLUSTER } from "./cluster/status.js";
import type { demoEndpoints } from "./demo/routes.js";
import type { Fields } from "./endpoint/endpoint.js";
import type { eventsRequest } from "./events/routes.js";
import { IMPORT_NUMBERS } from "./import/import.js";
import { GIVE_UP_IMPORT, LIST_UNFINISHED_IMPORTS } from "./import/unfinished.js";
import { CORRECT_DATE } from "./numbers/correct-date.js";
import { NUMBER_DOCUMENTS, NUMBER_DOCUMENTS_RPC } from "./numbers/documents.js";
import type { DrawRequest } from "./numbers/draw.js";
import type { batchProperties, batchResponse, drawResponse } from "./numbers/draw-schemas.js";
import { FIND_DOCUMENT_RPC, FIND_NUMBERS } from "./numbers/find.js";
import { PREVIEW_NUMBERS } from "./numbers/preview.js";
import { RESERVE } from "./numbers/reserve.js";
import { SETTLE_ENDPOINTS } from "./numbers/settle.js";
import { SETTLE_BATCH_ENDPOINTS } from "./numbers/settle-batch.js";
import { GET_STATUS, GET_STATUS_RPC } from "./numbers/status.js";
import { CLOSE_PERIOD } from "./periods/close.js";
import { LIST_CLOSINGS } from "./periods/list.js";
import { REPORT_PERIOD } from "./periods/report.js";
import { LIST_ACTIVITY } from "./sequences/activity.js";
import { DEFINITION_ENDPOINTS } from "./sequences/configure.js";
import { DELETE } from "./sequences/delete.js";
import { LIST_SEQUENCES } from "./sequences/list.js";
import { LIST_OVERLAPS } from "./sequences/overlap-check.js";
import { PLAN_SEQUENCES } from "./sequences/plan.js";
import { RESET_COUNTER, RESET_COUNTER_OF_PREFIX, RESET_COUNTER_RPC } from "./sequences/reset.js";
import { TENANT_ENDPOINTS } from "./sequences/tenants.js";
import { LIST_WARNINGS } from "./sequences/warnings.js";

/** The calls declared with `defineEndpoint` or `defineRpc`. Importing this list loads neither fastify nor gRPC. */
export const ENDPOINTS = [
  // Numbers
  NUMBER_DOCUMENTS,
  NUMBER_DOCUMENTS_RPC,
  RESERVE,
  ...SETTLE_ENDPOINTS,
  ...SETTLE_BATCH_ENDPOINTS,
  GET_STATUS,
  GET_STATUS_RPC,
  PREVIEW_NUMBERS,
  FIND_NUMBERS,
  FIND_DOCUMENT_RPC,
  IMPORT_NUMBERS,
  LIST_UNFINISHED_IMPORTS,
  GIVE_UP_IMPORT,
  // Sequences
  ...DEFINITION_ENDPOINTS,
  PLAN_SEQUENCES,
  LIST_SEQUENCES,
  LIST_ACTIVITY,
  RESET_COUNTER,
  RESET_COUNTER_OF_PREFIX,
  RESET_COUNTER_RPC,
  DELETE,
  ...TENANT_ENDPOINTS,
  // Audit trail
  EXPLAIN,
  EXPLAIN_GAP,
  LIST_RECORDS,
  LIST_ALL_RECORDS,
  LIST_GAPS,
  LIST_UNCONFIRMED,
  VALIDATE_NUMBERS,
  LIST_OVERLAPS,
  LIST_WARNINGS,
  LIST_CHECKPOINTS,
  SUMMARISE_NUMBERS,
  // Periods
  CLOSE_PERIOD,
  LIST_CLOSINGS,
  REPORT_PERIOD,
  CORRECT_DATE,
  // Keys
  LIST_KEYS,
  CREATE_KEY,
  ROTATE_KEY,
  CHANGE_KEY,
  REVOKE_KEY,
  // Cluster
  GET_CLUSTER,
  SET_CLOCK_BACK,
  CHANGE_SETTINGS,
  GET_SKIPPING,
  END_SKIPPING,
  LIST_PAUSED,
  GET_INCOMPLETENESS,
  RESUME_SEQUENCE,
  NOTE_BACKUP,
  ADD_MEMBER,
  PROMOTE_MEMBER,
  REMOVE_MEMBER,
  TRUST_MEMBER,
  TRANSFER_LEADERSHIP,
  DISMISS_CLUSTER,
];

type Declared = (typeof ENDPOINTS)[number] | ReturnType<typeof demoEndpoints>[number];
type Route = Extract<Declared, { readonly route: string }>;

/** The fields of each route's path, query and body, by its `name`. For `import type` in REST clients. */
export type Requests = { readonly [One in Route as One["name"]]: Omit<Fields<One["request"]>, "idempotency_key"> } & {
  readonly drawNumber: DrawRequest;
  readonly drawNumbers: DrawRequest & Fields<typeof batchProperties>;
  readonly listEvents: Static<typeof eventsRequest>;
  readonly exportRecords: { readonly prefix: string } & Static<typeof exportQuery>;
  readonly downloadBackup: Static<typeof backupRequest>;
};

/** The JSON that each route returns: `Responses["listSequences"]`. */
export type Responses = { readonly [One in Route as One["name"]]: Static<One["response"]> } & {
  readonly drawNumber: Static<typeof drawResponse>;
  readonly drawNumbers: Static<typeof batchResponse>;
};
