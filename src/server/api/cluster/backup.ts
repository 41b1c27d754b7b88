import type { Logger } from "pino";
import { Type } from "typebox";
import type { Administration } from "../../../lib/administration.js";
import { instantText } from "../../../lib/time.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { confirmDownload, sendDownload } from "../rest/download.js";
import { primeStream } from "../rest/primed-stream.js";
import type { RestApp } from "../rest/types.js";
import { consistencyField } from "../schema/fields.js";
import { Problem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { noExtraProperties } from "../schema/requests.js";
import { problemResponses } from "../schema/responses.js";

const MEDIA_TYPE = "application/octet-stream";
const consistency = optional(
  consistencyField,
  "How current the backup must be. linearizable: fails unless the node catches up with the leader within two seconds; " +
    "local: the node's current state, which may be stale. By default, the node tries linearizable and falls back to local",
);
export const backupRequest = Type.Object({ consistency }, noExtraProperties);

/** GET /cluster/backup: streams a consistent copy of this node's state, for `folio restore`. */
export function backupRoutes(app: RestApp, administration: Administration, logger: Logger): void {
  const file = { description: "A backup file", content: { [MEDIA_TYPE]: { schema: { type: "string" } } } };
  app.get(
    "/cluster/backup",
    {
      // A HEAD request would take a whole copy for nothing.
      exposeHeadRoute: false,
      config: { access: "administrator" },
      schema: {
        operationId: "downloadBackup",
        tags: ["administration"],
        summary: "Download a consistent, checksummed backup of this node's state without pausing draws",
        querystring: backupRequest,
        response: { 200: file, ...problemResponses },
      },
    },
    async (request, reply) => {
      const open = async () => {
        const chunks = await primeStream(administration.backup(request.query.consistency), (error) => {
          logger.error({ request_id: request.id, err: error }, "failed to finish sending a backup");
        });
        if (chunks === undefined) throw new Problem("NOT_EXECUTED", "this node has no data to back up yet");
        return chunks;
      };
      return sendDownload(reply, "folio.backup", MEDIA_TYPE, await confirmDownload(request, open()));
    },
  );
}

const whole = { minimum: 0, maximum: Number.MAX_SAFE_INTEGER };

export const NOTE_BACKUP = defineEndpoint({
  name: "noteBackup",
  route: "POST /cluster/backups",
  access: "administrator",
  tag: "administration",
  summary: "Record a verified backup, so that nodes can report the age of the last one",
  request: {
    index: withPurpose(
      Type.Integer({
        ...whole,
        description: "a non-negative integer",
      }),
      "The last log index in the backup, as given in its header",
    ),
    bytes: withPurpose(
      Type.Integer({ ...whole, description: "a non-negative integer" }),
      "The size of the backup in bytes",
    ),
  },
  response: Type.Object({ time: Type.String({ description: "When the backup was recorded (RFC 3339, UTC)" }) }),
  example: { request: { index: 1, bytes: 29_350 }, response: { time: "2026-11-20T08:01:30.000Z" } },
  handler: async ({ index, bytes }, { propose }) => {
    const { time } = await propose({ kind: "noteBackup", index, bytes }, "backupNoted");
    return { time: instantText(time) };
  },
});
