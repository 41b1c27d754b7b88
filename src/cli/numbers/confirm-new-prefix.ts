import { readTypos } from "../../admin/doctor/typos.js";
import { FolioError } from "../../client/error.js";
import { segment } from "../../client/rest/path-segment.js";
import { type ConnectionOptions, connect } from "../base/connection.js";
import { isInteractive, requireYes } from "../base/prompt.js";

/** At a terminal, asks before a draw creates a sequence. @throws CommandFailure unless the answer is yes */
export async function confirmNewPrefix(prefix: string, options: ConnectionOptions): Promise<void> {
  if (!isInteractive()) return;
  const client = connect(options);
  try {
    await client.call({ method: "GET", path: `/status/${segment(prefix)}`, repeatability: "read" });
    return;
  } catch (error) {
    if (!(error instanceof FolioError) || error.code !== "NOT_FOUND") throw error;
  }
  const [typo] = await readTypos(client, prefix);
  const suggestion = typo === undefined ? "" : ` Did you mean ${typo.meant}?`;
  await requireYes(`Sequence ${prefix} does not exist.${suggestion}\nCreate ${prefix}?`, "nothing was drawn");
}
