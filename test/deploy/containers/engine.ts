import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";
import { localPorts, whyPortIsTaken } from "../../../src/tools/cli/launcher/ports.js";
import { WAIT_MS } from "../../cluster/harness/wait.js";
import { root } from "../../docs/page.js";
import { appendLog } from "../../runner/node-logs.js";
import type { Terminal } from "../terminal.js";

/** The project's name in docker-compose.yml. */
const PROJECT = "folio";
const LABEL = `label=com.docker.compose.project=${PROJECT}`;

/** The ports that the Compose profiles `proxy` and `monitoring` publish. */
export const PORTS = { rest: 8000, grpc: 9000, prometheus: 9190 };

/** Runs docker. @returns its trimmed output */
function docker(...parameters: readonly string[]) {
  const { status, stdout } = spawnSync("docker", parameters, { encoding: "utf8", timeout: 30_000 });
  return { ok: status === 0, text: stdout?.trim() ?? "" };
}

/**
 * Why the Compose tests can't run here, or undefined if they can. Some of their commands delete volumes, so Docker must
 * not already have a Folio project.
 */
export async function skipReason(): Promise<string | undefined> {
  if (!docker("version", "--format", "{{.Server.Version}}").ok) return "no Docker engine answers here";
  if (!docker("compose", "version").ok) return "there is no Compose beside Docker here";
  const containers = docker("ps", "--all", "--quiet", "--filter", LABEL);
  const volumes = docker("volume", "ls", "--quiet", "--filter", `name=^${PROJECT}_`);
  if (!containers.ok || !volumes.ok) return "the Docker engine does not say what it has";
  if (`${containers.text}${volumes.text}` !== "") {
    return `the Docker engine has containers or volumes of a project "${PROJECT}", which this would delete`;
  }
  for (const port of [1, 2, 3, 4, 5]
    .flatMap((id) => [localPorts(id).rest, localPorts(id).grpc])
    .concat(Object.values(PORTS))) {
    if ((await whyPortIsTaken(port, "127.0.0.1")) !== undefined) return `port ${port} is in use here`;
  }
  return undefined;
}

const seenVolumes = new Set<string>();

/** Notes the containers' volumes for the teardown: Compose forgets unnamed ones when it removes a container. */
export function noteVolumes(): void {
  const ids = docker("ps", "--all", "--quiet", "--filter", LABEL).text.split("\n").filter(Boolean);
  if (ids.length === 0) return;
  const { text } = docker("inspect", "--format", "{{range .Mounts}}{{println .Name}}{{end}}", ...ids);
  for (const name of text.split(/\s+/).filter(Boolean)) seenVolumes.add(name);
}

/** The ids of a service's running containers. */
export function runningOf(service: string): readonly string[] {
  const filters = ["--filter", LABEL, "--filter", `label=com.docker.compose.service=${service}`];
  return docker("ps", "--quiet", ...filters)
    .text.split("\n")
    .filter(Boolean);
}

export function hasImage(name: string): boolean {
  return docker("image", "inspect", name).ok;
}

export function imageOf(container: string): string {
  return docker("inspect", "--format", "{{.Image}}", container).text;
}

export function keepContainerLogs(): void {
  const names = docker("ps", "--all", "--format", "{{.Names}}", "--filter", LABEL).text.split("\n").filter(Boolean);
  for (const name of names) {
    const { stdout, stderr } = spawnSync("docker", ["logs", "--tail=2000", name], { timeout: 30_000 });
    appendLog(name, `${stdout}${stderr}`);
  }
}

/** Shows the end of each container's log if the work fails. */
export async function showingLogs(t: Test, terminal: Terminal, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    t.comment((await terminal.attempt("docker compose --profile '*' logs --tail 10 | cut -c -600")).output);
    throw error;
  }
}

/**
 * Copies the files that Docker needs to a temporary folder, with a .env made of .env.example and `settings`. Without
 * `settings` there is no .env, as in a fresh clone. The teardown removes the folder, the containers and the volumes.
 */
export function clonedFolder(t: Test, settings?: string): string {
  const folder = mkdtempSync(join(tmpdir(), "folio-containers-"));
  const copied = readFileSync(join(root, ".dockerignore"), "utf8").match(/(?<=^!).+$/gm) ?? [];
  for (const name of [...copied, ".dockerignore", "Dockerfile", "docker-compose.yml"]) {
    cpSync(join(root, name), join(folder, name), { recursive: true });
  }
  if (settings !== undefined) {
    writeFileSync(join(folder, ".env"), readFileSync(join(root, ".env.example"), "utf8") + settings);
  }
  t.teardown(() => {
    if (!t.passing()) keepContainerLogs();
    const all = ["--profile", "*", "down", "--volumes", "--remove-orphans", "--timeout", "1"];
    spawnSync("docker", ["compose", ...all], { cwd: folder, stdio: "ignore", timeout: WAIT_MS });
    docker("volume", "rm", "--force", `${PROJECT}_backups`, ...seenVolumes);
    // Containers created files in these folders under other user ids, so it takes root to delete them.
    docker(
      "run",
      "--rm",
      "--user=0",
      `--volume=${folder}:/clone`,
      "--entrypoint=rm",
      "folio:local",
      "-rf",
      "/clone/certs",
      "/clone/archive",
    );
    rmSync(folder, { recursive: true, force: true });
  });
  return folder;
}
