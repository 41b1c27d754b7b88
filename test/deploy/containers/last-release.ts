import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { folderOfVersion, LAST_RELEASE, readAt } from "../../cluster/harness/earlier-version.js";
import { root } from "../../docs/page.js";
import type { Terminal } from "../terminal.js";

/** Today's image with the release's program. Building the release's own image would install all libraries again. */
const DOCKERFILE = `FROM folio:local
USER 0
RUN rm -r dist/bin/folio
COPY dist/bin/folio dist/bin/folio
COPY package.json ./
USER 1000
`;

/** Gives a clone the last release's Compose file and scripts, and makes `folio:local` run its program. */
export async function goBackToLastRelease(folder: string, terminal: Terminal): Promise<void> {
  const { commit } = LAST_RELEASE;
  const context = join(folder, "release");
  for (const name of ["package.json", "dist/bin/folio"]) {
    cpSync(join(folderOfVersion(commit), name), join(context, name), { recursive: true });
  }
  writeFileSync(join(context, "Dockerfile"), DOCKERFILE);
  await terminal.read("docker compose build && docker build --force-rm --tag folio:local release");
  cpSync(join(folderOfVersion(commit), "cluster"), join(folder, "cluster"), { recursive: true });
  writeFileSync(join(folder, "docker-compose.yml"), readAt(commit, "docker-compose.yml"));
}

/** Brings today's files back, as `git pull` would. */
export function pullToday(folder: string): void {
  for (const name of ["cluster", "docker-compose.yml"]) {
    cpSync(join(root, name), join(folder, name), { recursive: true });
  }
}
