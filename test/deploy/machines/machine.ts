import { type ChildProcess, spawn } from "node:child_process";
import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Test } from "tap";
import { type Command, outputOf, succeeds } from "../../clients/language.js";
import { until, WAIT_MS } from "../../cluster/harness/wait.js";
import { root } from "../../docs/page.js";
import { temporaryFolder } from "../../support/temporary-folder.js";

// Linux machines in namespaces, each with its own systemd, users and files. They share a network that has no link to
// the real machine's, and run the same Node.js as the test.

const NAMESPACES = ["--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup"];
const PATH = "/usr/local/bin:/usr/bin:/usr/sbin";

/** This process's folder in the cgroup2 hierarchy. Each machine's systemd gets a new one below it. */
function ownCgroup(): string {
  const mountPoint = /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync("/proc/mounts", "utf8"))?.[1];
  const path = /^0::(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
  return mountPoint === undefined || path === undefined ? "" : join(mountPoint, path);
}

/** Whether this process may create machines. An unprivileged user or container may not. */
export function canBoot(): boolean {
  return succeeds(`unshare --fork ${NAMESPACES.join(" ")} true`) && ownCgroup() !== "";
}

export class Machine {
  readonly address: string;
  /** The operator's home folder, as the test sees it. */
  readonly home: string;
  /** Shell commands that run before each of the operator's, such as those that set variables. */
  profile = "";
  readonly #cgroup = mkdtempSync(join(ownCgroup(), "folio-test-"));
  readonly #unshare: ChildProcess;
  #bootErrors = "";

  constructor(shared: string, address: string) {
    this.address = address;
    this.home = join(shared, "homes", address);
    rmSync(this.home, { recursive: true, force: true });
    cpSync(join(shared, "tarball"), this.home, { recursive: true });
    // The machine dies with the test's process, even if that is killed.
    const unshare = `setpriv --pdeathsig KILL unshare --kill-child ${NAMESPACES.join(" ")}`;
    const boot = [join(root, "test/deploy/machines/boot.sh"), shared, address, dirname(dirname(process.execPath))];
    this.#unshare = spawn("sh", ["-ec", `echo $$ >"$CGROUP/cgroup.procs"; exec ${unshare} sh "$@"`, "sh", ...boot], {
      env: { PATH, CGROUP: this.#cgroup },
      stdio: ["ignore", "ignore", "pipe"],
    });
    this.#unshare.stderr?.on("data", (chunk) => {
      this.#bootErrors += chunk;
    });
  }

  /** The process id of the machine's systemd, as the test sees it. */
  get pid(): string {
    const file = join(this.#cgroup, "init.scope/cgroup.procs");
    const pids = existsSync(file) ? readFileSync(file, "utf8").trim().split("\n") : [];
    return pids.find((pid) => succeeds(`grep -q '^NSpid:.*\\s1$' /proc/${pid}/status`)) ?? "";
  }

  async booted(): Promise<void> {
    const isUp = () => {
      if (this.#unshare.exitCode !== null) throw new Error(`${this.address} didn't boot: ${this.#bootErrors}`);
      return this.pid !== "" && existsSync(`/proc/${this.pid}/root/run/systemd/journal/stdout`);
    };
    await until(isUp, { pollMs: 200 });
  }

  /** The command that runs a script as the operator, an ordinary user who may use sudo. It stops at the first failure. */
  command(script: string): Command {
    const user = ["setpriv", "--reuid=alice", "--regid=alice", "--init-groups"];
    const shell = [
      "env",
      "-i",
      `PATH=${PATH}`,
      "HOME=/home/alice",
      "bash",
      "--norc",
      "-ec",
      `cd\n${this.profile}\n${script}`,
    ];
    return {
      program: "nsenter",
      parameters: [`--target=${this.pid}`, ...NAMESPACES, ...user, ...shell],
      env: { PATH },
    };
  }

  /** @returns the script's output. @throws Error if it fails */
  async run(script: string): Promise<string> {
    return (await outputOf(this.command(script), WAIT_MS)).trim();
  }

  /** Kills all of the machine's processes at once, and loses its disk. Its log is kept in test-logs. */
  async destroy(): Promise<void> {
    if (!existsSync(this.#cgroup)) return;
    const log = await this.run("sudo journalctl --output=cat --lines=500").catch(String);
    mkdirSync(join(root, "test-logs"), { recursive: true });
    writeFileSync(join(root, "test-logs", `machine-${this.address}.log`), log);
    this.#unshare.kill("SIGKILL");
    await until(() => succeeds(`find "${this.#cgroup}" -depth -type d -exec rmdir {} +`), { pollMs: 200 });
  }
}

/**
 * Packs Folio for the operators' home folders, and caches its dependencies, because no machine reaches a registry.
 * @returns the folder with the results
 */
export async function pack(t: Test): Promise<string> {
  const folder = temporaryFolder(t);
  const npm = async (...parameters: string[]) =>
    (await outputOf({ program: "npm", parameters: ["--silent", ...parameters], cwd: root })).trim();
  const at = (name: string) => join(folder, name);
  mkdirSync(at("tarball"));
  const tarball = /\S+\.tgz/.exec(await npm("pack", "--pack-destination", at("tarball")))?.[0];
  await npm("install", "--global", "--prefix", at("unused"), "--cache", at("cache"), at(`tarball/${tarball}`));
  const registry = await npm("config", "get", "registry");
  writeFileSync(at("npmrc"), `prefix=/usr/local\ncache=/mnt/test/cache\noffline=true\nregistry=${registry}\n`);
  return folder;
}

export class Network {
  /** Every machine has this folder at /mnt/test. */
  readonly shared: string;
  readonly #machines: Machine[] = [];

  /** @param packed the result of `pack` */
  constructor(t: Test, packed: string) {
    this.shared = temporaryFolder(t);
    chmodSync(this.shared, 0o755);
    for (const name of ["root", "backups"]) mkdirSync(join(this.shared, name));
    for (const name of ["tarball", "cache", "npmrc"])
      cpSync(join(packed, name), join(this.shared, name), { recursive: true });
    t.teardown(() => Promise.all(this.#machines.map((machine) => machine.destroy())));
  }

  /** The first machine has the bridge that the others connect to. @param host the last part of its address */
  async boot(host: number): Promise<Machine> {
    const machine = new Machine(this.shared, `10.0.0.${host}`);
    const link = `link${this.#machines.push(machine)}`;
    const [first = machine] = this.#machines;
    await machine.booted();
    const ip = (on: Machine, line: string) =>
      outputOf({ program: "nsenter", parameters: [`--target=${on.pid}`, "--net", "ip", ...line.split(" ")] });
    if (machine === first) await ip(first, "link add eth0 type bridge");
    else await ip(first, `link add ${link} up master eth0 type veth peer name eth0 netns ${machine.pid}`);
    // A replacement has the same hardware address, so that the others' ARP caches stay valid.
    await ip(machine, `link set eth0 up address 02:00:00:00:00:${host.toString(16)}`);
    await ip(machine, `address add ${machine.address}/24 dev eth0`);
    return machine;
  }
}
