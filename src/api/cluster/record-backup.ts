import { Type } from "typebox";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { instantText } from "../endpoint/number-formatter.js";
import { authorProperties } from "../schema/requests.js";
import { instant } from "../schema/responses.js";

const whole = { minimum: 0, maximum: Number.MAX_SAFE_INTEGER };

export const RECORD_BACKUP = defineEndpoint({
  name: "noteBackup",
  route: "POST /cluster/backups",
  access: "administrator",
  tag: "administration",
  summary: "Record a verified backup, so that nodes can report the age of the last one",
  request: {
    index: Type.Integer({ ...whole, description: "The last log entry in the backup, from its header" }),
    bytes: Type.Integer({ ...whole, description: "The backup's size" }),
    ...authorProperties,
  },
  response: Type.Object({ time: instant }),
  example: { request: { index: 1, bytes: 29_350 }, response: { time: "2026-11-20T08:01:30.000Z" } },
  handler: async ({ index, bytes }, { propose }) => {
    const { time } = await propose({ kind: "noteBackup", index, bytes }, "backupNoted");
    return { time: instantText(time) };
  },
});
