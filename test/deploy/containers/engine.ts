import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";
import { localPorts, whyPortIsTaken } from "../../../cluster/ports.js";
import { root } from "../../docs/page.js";

/** As docker-compose.yml names it. */
const PROJECT = "folio";
const LABEL = `label=com.docker.compose.project=${PROJECT}`;

/** @returns what it printed, without blanks around it */
function docker(...parameters: readonly string[]) {
  const { status, stdout } = spawnSync("docker", parameters, { encoding: "utf8", timeout: 30_000 });
  return { ok: status === 0, text: stdout?.trim() ?? "" };
}

/** Why the page cannot be tried here; undefined: it can. Some of its commands delete volumes, so nobody else's may be there. */
export async function whyNotHere(): Promise<string | undefined> {
  if (!docker("version", "--format", "{{.Server.Version}}").ok) return "no Docker engine answers here";
  if (!docker("compose", "version").ok) return "there is no Compose beside Docker here";
  const containers = docker("ps", "--all", "--quiet", "--filter", LABEL);
  const volumes = docker("volume", "ls", "--quiet", "--filter", `name=^${PROJECT}_`);
  if (!containers.ok || !volumes.ok) return "the Docker engine does not say what it has";
  if (`${containers.text}${volumes.text}` !== "") {
    return `the Docker engine has containers or volumes of a project "${PROJECT}", which this would delete`;
  }
  for (const port of [1, 2, 3, 4, 5].flatMap((id) => [localPorts(id).rest, localPorts(id).grpc])) {
    if ((await whyPortIsTaken(port, "127.0.0.1")) !== undefined) return `port ${port} is in use here`;
  }
  return undefined;
}

/** Volumes of the project's containers, also those without a name, which nobody knows once their containers are gone. */
export function volumesInUse(): readonly string[] {
  const ids = docker("ps", "--all", "--quiet", "--filter", LABEL).text.split("\n").filter(Boolean);
  const names = "{{range .Mounts}}{{println .Name}}{{end}}";
  return ids.length === 0
    ? []
    : docker("inspect", "--format", names, ...ids)
        .text.split(/\s+/)
        .filter(Boolean);
}

/** The ids of a service's running containers. */
export function runningOf(service: string): readonly string[] {
  const filters = ["--filter", LABEL, "--filter", `label=com.docker.compose.service=${service}`];
  return docker("ps", "--quiet", ...filters)
    .text.split("\n")
    .filter(Boolean);
}

export function imageOf(container: string): string {
  return docker("inspect", "--format", "{{.Image}}", container).text;
}

/** Those that are there. */
export function removeVolumes(names: Iterable<string>): void {
  const there = new Set(docker("volume", "ls", "--quiet").text.split("\n"));
  const left = [...names].filter((name) => there.has(name));
  if (left.length > 0) docker("volume", "rm", ...left);
}

/** What a reader has cloned, as far as Docker looks at it, with keys; whatever runs in it ends with the test. */
export function clonedFolder(t: Test, adminKey: string): string {
  const folder = mkdtempSync(join(tmpdir(), "folio-containers-"));
  const copied = readFileSync(join(root, ".dockerignore"), "utf8").match(/(?<=^!).+$/gm) ?? [];
  for (const name of [...copied, ".dockerignore", "Dockerfile", "docker-compose.yml"]) {
    cpSync(join(root, name), join(folder, name), { recursive: true });
  }
  writeFileSync(join(folder, ".env"), `FOLIO_ADMIN_API_KEYS=${adminKey}\nFOLIO_BACKUP_KEY=${adminKey}\n`);
  t.teardown(() => {
    const all = ["--profile", "*", "down", "--volumes", "--remove-orphans", "--timeout", "5"];
    spawnSync("docker", ["compose", ...all], { cwd: folder, stdio: "ignore" });
    rmSync(folder, { recursive: true, force: true });
  });
  return folder;
}
