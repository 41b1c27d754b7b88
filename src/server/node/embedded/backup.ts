import { randomBytes, randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { publishFile } from "../../../lib/atomic-file.js";
import { noticeOr } from "../../api/endpoint/after-commit.js";
import { provenance } from "../../api/schema/caller.js";
import { Problem } from "../../api/schema/problem.js";
import { findDefinition } from "../../api/sequences/configure.js";
import { verifyBackup } from "../../recovery/backup-folder.js";
import type { RunningNode } from "../node.js";
import { PROGRAM } from "./in-process-rpcs.js";

/** The system's errors for which the caller must choose another path. */
const WRONG_PATH: readonly unknown[] = ["ENOENT", "ENOTDIR", "ENAMETOOLONG", "EACCES", "EPERM", "EROFS"];

/** Writes a file for `folio restore`, which only gets its name once it is complete and verified. @throws Problem */
export async function writeBackup({ backend, administration }: RunningNode, path: string): Promise<void> {
  const partial = `${path}.${randomBytes(6).toString("hex")}.partial`;
  try {
    // A read waits longer for a leader than the backup would, which matters just after the start.
    await findDefinition(backend, "");
    await writeFile(partial, administration.backup("linearizable"), { flag: "wx", mode: 0o600, flush: true });
    const { header, bytes } = await verifyBackup(createReadStream(partial));
    await publishFile(partial, path, "fail");
    // The cluster reports the age of its last backup. The file is valid without that.
    const author = provenance({}, { principal: PROGRAM, requestId: randomUUID(), isAdministrator: true });
    const note = { kind: "noteBackup", provenance: author, index: header.position.index, bytes } as const;
    await noticeOr<unknown>(undefined, backend.propose(note));
  } catch (error) {
    await rm(partial, { force: true }).catch(() => undefined);
    throw backupProblem(path, error as NodeJS.ErrnoException);
  }
}

function backupProblem(path: string, { code, message: reason }: NodeJS.ErrnoException): Problem {
  const message = `cannot write the backup ${path}: ${code === "EEXIST" ? "it exists, so choose another name" : reason}`;
  if (code !== "EEXIST" && !WRONG_PATH.includes(code)) return new Problem("NOT_EXECUTED", message);
  const errors = [{ field: "path", expected: "a new file in a writable folder", message }];
  return new Problem(code === "EEXIST" ? "CONFLICT" : "VALIDATION_ERROR", message, { errors });
}
