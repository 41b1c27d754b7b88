import { resolve } from "node:path";
import { shellWord } from "../../lib/shell-word.js";
import { DATA_DIR } from "../../raft/offline.js";
import type { ArchiveLocation } from "../config/parsers.js";

// The reasons why a node isn't serving appear in responses that need no API key, so they have placeholders instead of
// paths. `fillPlaceholders` puts the real paths in for the node's own log. GET /cluster names the archive to
// administrators.

export function fillPlaceholders(
  message: string,
  { archive, dataDir }: { readonly archive?: ArchiveLocation | undefined; readonly dataDir: string },
): string {
  return message.replace(/<archive>|<data-dir>/g, (placeholder) => {
    if (placeholder === DATA_DIR) return shellWord(resolve(dataDir));
    return archive === undefined ? placeholder : shellWord(nameOf(archive));
  });
}

/** The folder or URL. */
export function nameOf(archive: ArchiveLocation): string {
  if (archive.kind === "folder") return resolve(archive.path);
  return `s3://${archive.bucket}${archive.path === "" ? "" : `/${archive.path}`}`;
}
