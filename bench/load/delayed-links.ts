import { once } from "node:events";
import { type AddressInfo, connect, createServer, type ListenOptions, type NetConnectOpts } from "node:net";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import { host } from "../../src/tools/cli/launcher/launcher.js";
import { Relay } from "../chaos/relay.js";
import { type LinkShape, Wire } from "../chaos/wire.js";
import { median } from "../endurance/pauses.js";

/** Only the caller's data waits, because a timer in each direction would make a round trip take over 2 ms. */
const TO_CALLEE: LinkShape = { roundTripMs: 1 };
const PINGS = 200;

interface Link {
  readonly listen: ListenOptions;
  readonly target: NetConnectOpts;
}

/** Relays that add 1 to 2 ms to a round trip. They have their own thread, so a busy program doesn't add to that. */
export class DelayedLinks {
  readonly #thread = new Worker(new URL(import.meta.url));

  /** @returns a loopback port that leads to this one */
  async toPort(port: number): Promise<number> {
    const address = await this.#open({ listen: { host, port: 0 }, target: { host, port } });
    return (address as AddressInfo).port;
  }

  /** Opens a Unix socket at `path` that leads to the one at `target`. Its folder decides who may connect. */
  async toSocket(path: string, target: string): Promise<void> {
    await this.#open({ listen: { path, writableAll: true }, target: { path: target } });
  }

  /** The median round trip over such a link. */
  async measureRoundTripMs(): Promise<number> {
    const echo = createServer({ noDelay: true }, (caller) => caller.on("error", () => undefined).pipe(caller));
    await once(echo.listen(0, host), "listening");
    const socket = connect({ host, port: await this.toPort((echo.address() as AddressInfo).port), noDelay: true });
    const timesMs: number[] = [];
    while (timesMs.length < PINGS) {
      const startMs = performance.now();
      socket.write("?");
      await once(socket, "data");
      timesMs.push(performance.now() - startMs);
    }
    socket.end();
    await once(echo.close(), "close");
    return median(timesMs);
  }

  async close(): Promise<void> {
    await this.#thread.terminate();
  }

  async #open(link: Link): Promise<AddressInfo | string> {
    this.#thread.postMessage(link);
    return (await once(this.#thread, "message"))[0];
  }
}

function relay({ listen, target }: Link): void {
  const route = (shape: LinkShape) => {
    const wire = new Wire(() => shape);
    return { state: () => "open" as const, wire: () => wire };
  };
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (caller) => {
    const callee = connect({ ...target, allowHalfOpen: true, noDelay: true });
    new Relay(caller, callee, route(TO_CALLEE));
    new Relay(callee, caller, route({}));
  });
  server.listen(listen, () => parentPort?.postMessage(server.address()));
}

if (!isMainThread) parentPort?.on("message", relay);
