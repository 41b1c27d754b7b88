import { spawn } from "node:child_process";
import type { Writable } from "node:stream";
import type { ClusterView } from "../../api/backend.js";

const READY_POLL_MS = 100;
/** Node has no Unix datagram sockets. One shell, started early, saves a large process a fork for each message. */
const RELAY = 'while read -r line; do systemd-notify "$line"; done';

/** Reports to systemd that the node is ready, alive or stopping (sd_notify(3)). Does nothing outside a unit of `Type=notify`. */
export class Systemd {
  readonly #relay: Writable | undefined;
  #starting: NodeJS.Timeout | undefined;

  constructor(env: NodeJS.ProcessEnv, warn: (message: string) => void) {
    const { NOTIFY_SOCKET, WATCHDOG_USEC, PATH } = env;
    if (!NOTIFY_SOCKET) return;
    const shell = spawn("/bin/sh", ["-c", RELAY], {
      env: { NOTIFY_SOCKET, PATH },
      stdio: ["pipe", "ignore", "inherit"],
    });
    const failed = ({ message }: Error) => warn(`systemd cannot be notified: ${message}`);
    shell.on("error", failed).unref();
    this.#relay = shell.stdin.on("error", failed);
    // The watchdog only shows that the thread runs, not that the node is ready: a restart wouldn't bring back a lost
    // majority.
    const watchdogMs = Number(WATCHDOG_USEC) / 1000;
    if (watchdogMs > 0) setInterval(() => this.#send("WATCHDOG=1"), watchdogMs / 3).unref();
  }

  /** Until the node is ready, `systemctl status` shows why it is not. */
  watchStart(view: () => Pick<ClusterView, "ready" | "reason">): void {
    if (this.#relay === undefined) return;
    let shown = "";
    this.#starting = setInterval(() => {
      const { ready, reason } = view();
      if (reason !== shown) this.#send(`STATUS=${reason.replaceAll(/\s/g, " ")}`);
      shown = reason;
      if (!ready) return;
      clearInterval(this.#starting);
      this.#send("READY=1");
    }, READY_POLL_MS).unref();
  }

  /** @param withinMs how long stopping may take, even if the unit allows less */
  stopping(withinMs: number): void {
    clearInterval(this.#starting);
    this.#send(`EXTEND_TIMEOUT_USEC=${withinMs * 1000}`);
  }

  #send(assignment: string): void {
    if (this.#relay?.writableNeedDrain === false) this.#relay.write(`${assignment}\n`);
  }
}
