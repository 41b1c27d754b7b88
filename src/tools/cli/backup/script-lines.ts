import { FolderInUse, isAboutBackupTo } from "../../../lib/recovery-errors.js";
import { type Outlook, provesUnusable } from "../../../server/public/recovery.js";

// The data that the scripts in cluster/ decide by: cluster/README.md#what-the-scripts-read. A script may be from another
// release than the image, so never rename or reorder anything here. New fields go at the end of their line.

/** Whether a script runs the command, and wants the lines below. */
export function isForScript(): boolean {
  return process.env["FOLIO_SCRIPT"] === "true";
}

/** One line has everything that ranks a survivor, so that a script can't read a log's end but miss the suspicion. */
export function surveyLines({ known, facts }: Outlook): string[] {
  const { nodeId, kind, configuration, logEnd, suspicion } = known;
  const others = configuration.members.map(({ id }) => id).filter((id) => id !== nodeId);
  return [
    `@log cluster=${configuration.clusterId} kind=${kind} term=${logEnd.term} index=${logEnd.index} ` +
      `suspect=${suspicion !== undefined} others=${others.join(",")}`,
    // The node's membership and the end of its log.
    ...facts.slice(0, 2).map((fact) => `@summary ${fact}`),
  ];
}

/** Scripts skip a volume after `@failed other`, so that line needs proof that its data is unusable. */
export function failureLine(error: unknown): string {
  if (isAboutBackupTo(error)) return "@failed archive";
  if (error instanceof FolderInUse) return "@failed in-use";
  return provesUnusable(error) ? "@failed other proven=true" : "@unreadable";
}

/** Marks a sentence about the proposed safety distance, which is out of date as soon as the nodes draw again. */
export function distanceLine(sentence: string): string {
  return `@distance ${sentence}`;
}
