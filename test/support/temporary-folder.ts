import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";

/** A folder outside the repository, which is deleted after the test. Unlike `t.testdir`, each call gives a new one. */
export function temporaryFolder(t: Test): string {
  const folder = mkdtempSync(join(tmpdir(), "folio-test-"));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  return folder;
}
