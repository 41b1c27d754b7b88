import { Type } from "typebox";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { instantText } from "../endpoint/number-formatter.js";
import { authorProperties } from "../schema/requests.js";
import { instant } from "../schema/responses.js";

const whole = { minimum: 0, maximum: Number.MAX_SAFE_INTEGER };

export const NOTE_BACKUP = defineEndpoint({
  name: "noteBackup",
  route: "POST /cluster/backups",
  access: "administrator",
  tag: "administration",
  summary: "Tell the cluster that a backup was made and is good; nodes then say how old the last one is",
  request: {
    index: Type.Integer({ ...whole, description: "The newest log entry that the backup holds: its header says it" }),
    bytes: Type.Integer({ ...whole, description: "How large the backup is" }),
    ...authorProperties,
  },
  response: Type.Object({ time: instant }),
  example: { request: { index: 1, bytes: 29_350 }, response: { time: "2026-11-20T08:01:30.000Z" } },
  handler: async ({ index, bytes }, { propose }) => {
    const { time } = await propose({ kind: "noteBackup", index, bytes }, "backupNoted");
    return { time: instantText(time) };
  },
});
