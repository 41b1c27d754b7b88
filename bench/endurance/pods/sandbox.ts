import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";

const BRIDGE = "folio-pods";
/** Of the bridge, where everybody reaches what runs beside the pods. */
export const GATEWAY = "10.99.0.1";
const NETWORK_BITS = 24;

/** Its names, its volume, and a root that nobody writes to; then it holds them until it is ended. */
const FURNISH = `
  mount --bind "$1" /etc/hosts && mount --rbind "$2" "$2" && mount -o remount,bind,ro / &&
  ip link set lo up && echo furnished && exec sleep infinity`;

function ip(...parameters: readonly string[]): void {
  execFileSync("ip", parameters, { stdio: ["ignore", "ignore", "pipe"] });
}

/** A network that all pods share. Only where this process has a network of its own. */
export function layBridge(): void {
  ip("link", "set", "lo", "up");
  ip("link", "add", "name", BRIDGE, "type", "bridge");
  ip("address", "add", `${GATEWAY}/${NETWORK_BITS}`, "dev", BRIDGE);
  ip("link", "set", BRIDGE, "up");
}

/** Why this machine cannot play pods, in the words of what it refuses; undefined: it can. */
export function whyNoPods(): string | undefined {
  const links = `ip link add name ${BRIDGE} type bridge && ip link add name pod type veth peer name eth0`;
  const whole = `${links} && unshare --net --mount sh -c '${FURNISH}' sh /etc/hosts /tmp`;
  const steps = whole.replace("exec sleep infinity", "exit 0");
  const { status, stderr, error } = spawnSync("unshare", ["--map-root-user", "--net", "sh", "-c", steps], {
    encoding: "utf8",
  });
  if (error !== undefined) return error.message;
  return status === 0 ? undefined : stderr.trim();
}

/** What a pod's containers share, and what Kubernetes calls so: an address, a network and mounts of its own. */
export class Sandbox {
  static #count = 0;
  readonly #holder: ChildProcess;
  readonly #line: string;

  private constructor(holder: ChildProcess, line: string) {
    this.#holder = holder;
    this.#line = line;
  }

  /**
   * @param options.hosts a file that stands in the place of /etc/hosts
   * @param options.volume a folder, all that may be written to
   */
  static async open(options: {
    readonly address: string;
    readonly hosts: string;
    readonly volume: string;
  }): Promise<Sandbox> {
    const { address, hosts, volume } = options;
    const furnish = ["--net", "--mount", "sh", "-c", FURNISH, "sh", hosts, volume];
    const holder = spawn("unshare", furnish, { stdio: ["ignore", "pipe", "inherit"] });
    Sandbox.#count += 1;
    const sandbox = new Sandbox(holder, `pod${Sandbox.#count}`);
    const ended = once(holder, "exit").then(() => {
      throw new Error("a pod's network and mounts could not be made; the reason is above");
    });
    await Promise.race([once(holder.stdout, "data"), ended]);
    // Told by its end from now on.
    ended.catch(() => undefined);
    sandbox.#connect(address);
    return sandbox;
  }

  /** What a command is run by, to run inside. */
  get entrance(): readonly string[] {
    const own = `/proc/${this.#holder.pid}/ns`;
    return ["nsenter", `--net=${own}/net`, `--mount=${own}/mnt`];
  }

  #connect(address: string): void {
    const line = this.#line;
    // Of the address: whoever has it next is found at once by those who knew the one before.
    const card = `02:00:${address
      .split(".")
      .map((part) => Number(part).toString(16).padStart(2, "0"))
      .join(":")}`;
    const inner = ["name", "eth0", "address", card, "netns", String(this.#holder.pid)];
    ip("link", "add", "name", line, "type", "veth", "peer", ...inner);
    ip("link", "set", line, "master", BRIDGE, "up");
    const [program = "", ...inside] = [...this.entrance, "ip"];
    execFileSync(program, [...inside, "address", "add", `${address}/${NETWORK_BITS}`, "dev", "eth0"]);
    execFileSync(program, [...inside, "link", "set", "eth0", "up"]);
  }

  /** Nothing gets out or in any more, not even that it has ended: as where a machine is lost. */
  cut(): void {
    ip("link", "set", this.#line, "down");
  }

  /** Its line goes with it, once nothing runs inside any more. */
  close(): void {
    this.#holder.kill("SIGKILL");
  }
}
