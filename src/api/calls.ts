import type { Command } from "../sequence/command.js";
import { ADD_MEMBER, PROMOTE_MEMBER, REMOVE_MEMBER, TRANSFER_LEADERSHIP } from "./calls/change-members.js";
import { CLOSE_PERIOD } from "./calls/close-period.js";
import { DELETE } from "./calls/delete-sequence.js";
import { EXPLAIN } from "./calls/explain-records.js";
import { FIND_NUMBERS } from "./calls/find-numbers.js";
import { GET_STATUS } from "./calls/get-status.js";
import { LIST_ACTIVITY } from "./calls/list-activity.js";
import { LIST_CHECKPOINTS } from "./calls/list-checkpoints.js";
import { LIST_CLOSINGS } from "./calls/list-closings.js";
import { LIST_GAPS } from "./calls/list-gaps.js";
import { LIST_ALL_RECORDS, LIST_RECORDS } from "./calls/list-records.js";
import { LIST_SEQUENCES } from "./calls/list-sequences.js";
import { CHANGE_KEY, END_KEY, LIST_KEYS, MAKE_KEY, ROTATE_KEY } from "./calls/manage-keys.js";
import { NOTE_BACKUP } from "./calls/note-backup.js";
import { PREVIEW_NUMBERS } from "./calls/preview-numbers.js";
import { REPORT_PERIOD } from "./calls/report-period.js";
import { RESERVE } from "./calls/reserve-numbers.js";
import { RESET_COUNTER, RESET_COUNTER_OF_PREFIX } from "./calls/reset-counter.js";
import { SET_CLOCK_BACK } from "./calls/set-clock-back.js";
import { SUMMARISE_NUMBERS } from "./calls/summarise-numbers.js";
import { TAKE_OVER } from "./calls/take-numbers-over.js";
import { VALIDATE_NUMBERS } from "./calls/validate-numbers.js";
import type { DescribedCall } from "./plain-call.js";

/** By the domain's command that each gives. */
const COMMANDS = {
  reserve: RESERVE,
  delete: DELETE,
  closePeriod: CLOSE_PERIOD,
  takeOver: TAKE_OVER,
  setClockBack: SET_CLOCK_BACK,
  changeKey: CHANGE_KEY,
  noteBackup: NOTE_BACKUP,
  explain: EXPLAIN,
} satisfies { readonly [Name in Command["kind"]]?: unknown };

export type PlainlyGiven = keyof typeof COMMANDS;

const CALLS = [
  ...Object.values(COMMANDS),
  ...[RESET_COUNTER, RESET_COUNTER_OF_PREFIX],
  ...[MAKE_KEY, ROTATE_KEY, END_KEY, LIST_KEYS],
  ...[ADD_MEMBER, PROMOTE_MEMBER, REMOVE_MEMBER, TRANSFER_LEADERSHIP],
  ...[GET_STATUS, PREVIEW_NUMBERS, FIND_NUMBERS, LIST_SEQUENCES, LIST_ACTIVITY, LIST_RECORDS, LIST_ALL_RECORDS],
  ...[LIST_GAPS, VALIDATE_NUMBERS, LIST_CLOSINGS, LIST_CHECKPOINTS, SUMMARISE_NUMBERS, REPORT_PERIOD],
];

/** Every call that is described in calls/, and nothing else. */
export const PLAIN_CALLS: readonly DescribedCall[] = CALLS as readonly DescribedCall[];
export type PlainRpcName = NonNullable<(typeof CALLS)[number]["rpc"]>;
