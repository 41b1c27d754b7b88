import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { runProgram } from "../lib/child.js";
import type { ArrivalOutcome, ArrivalPlan, Guard, LoadOutcome } from "./load.js";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const FOLDER = join(ROOT, "dist/bench-go");
/** Where Debian keeps the sources of Go packages. */
const DEBIAN_GO = "/usr/share/gocode";
const BUILD_MS = 600_000;
const GRACE_MS = 20_000;

/**
 * Debian's packages for etcd's Go client. They are only unpacked, because installing them would replace the
 * golang/protobuf that Folio's client needs with an older one.
 */
// biome-ignore format: several to a line
const ETCD_PACKAGES = [
  "etcd-server", "github-golang-protobuf-1-3", "github-gogo-protobuf", "github-google-uuid",
  "github-coreos-go-semver", "github-coreos-go-systemd", "github-coreos-pkg",
  "go.uber-zap", "go.uber-atomic", "go.uber-multierr",
].map((name) => `golang-${name}-dev`);

export type Draws = (counter: string, inFlight: number, seconds: number) => Promise<LoadOutcome>;

/** @returns the folder to add to GOPATH */
async function etcdSources(): Promise<string> {
  const folder = join(FOLDER, "etcd-client");
  if (!existsSync(folder)) {
    const cwd = `${folder}.partial`;
    mkdirSync(cwd, { recursive: true });
    await runProgram("apt-get", ["download", ...ETCD_PACKAGES], BUILD_MS, { cwd });
    for (const file of readdirSync(cwd).filter((name) => name.endsWith(".deb"))) {
      await runProgram("dpkg-deb", ["--extract", file, "."], BUILD_MS, { cwd });
    }
    renameSync(cwd, folder);
  }
  return join(folder, DEBIAN_GO);
}

export type GoSystem = "folio" | "etcd";

/** A load generator from bench/go. Its goroutines share one client, which knows all nodes. */
export interface GoClient {
  /** @param workMs how long each caller works after a draw */
  inLoop(addresses: readonly string[], workMs?: number): Draws;
  atRandom(addresses: readonly string[], counter: string, plan: ArrivalPlan): Promise<ArrivalOutcome>;
}

/** @returns the program's path; @throws Error with the reason why it can't be built */
export async function buildGoProgram(system: GoSystem | "calls"): Promise<string> {
  const sources = join(FOLDER, "src/folio-numbers");
  rmSync(sources, { recursive: true, force: true });
  cpSync(join(ROOT, "clients/go"), join(sources, "folio"), { recursive: true });
  cpSync(join(ROOT, "bench/go"), join(sources, "bench"), { recursive: true });
  const GOPATH = [FOLDER, ...(system === "etcd" ? [await etcdSources()] : []), DEBIAN_GO].join(delimiter);
  const env = { ...process.env, GO111MODULE: "off", GOFLAGS: "", GOPATH };
  const program = join(FOLDER, system);
  await runProgram("go", ["build", "-o", program, `folio-numbers/bench/${system}`], BUILD_MS, { env });
  return program;
}

/** @throws Error with the reason why it can't be built */
export async function buildGoClient(system: GoSystem, guard: Guard): Promise<GoClient> {
  const program = await buildGoProgram(system);
  const run = async (addresses: readonly string[], counter: string, seconds: number, load: object) => {
    const flags = { ...load, addresses, counter, duration: `${seconds}s`, documents: guard === "document" };
    const parameters = Object.entries(flags).map(([name, value]) => `-${name}=${value}`);
    return JSON.parse(await runProgram(program, parameters, seconds * 1000 + GRACE_MS)) as ArrivalOutcome;
  };
  return {
    inLoop:
      (addresses, workMs = 0) =>
      (counter, callers, seconds) =>
        run(addresses, counter, seconds, { callers, work: `${workMs}ms` }),
    atRandom: (addresses, counter, { ratePerSecond, seconds }) =>
      run(addresses, counter, seconds, { rate: ratePerSecond }),
  };
}
