import type { Server, ServerWritableStream } from "@grpc/grpc-js";
import { HealthImplementation } from "grpc-health-check";

/** The server as a whole and its services. */
const NAMES = ["", "sequentialid.SequentialIDService", "sequential_id.SequentialIDService"];
/** The health protocol pushes changes, so the backend is polled while a client watches. */
const POLL_INTERVAL_MS = 100;

type Watcher = ServerWritableStream<unknown, unknown>;

/** grpc.health.v1.Health. All services report what `isReady` returns. */
export class ServingStatus {
  readonly #health = new HealthImplementation(Object.fromEntries(NAMES.map((name) => [name, "NOT_SERVING"])));
  readonly #isReady: () => boolean;
  readonly #watchers = new Set<Watcher>();
  #serving = false;
  #stopped = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(isReady: () => boolean) {
    this.#isReady = isReady;
  }

  addToServer(server: Server): void {
    this.#health.addToServer({
      addService: (service, implementation) =>
        server.addService(service, {
          ...implementation,
          check: (...call: unknown[]) => {
            this.#update();
            Reflect.apply(implementation["check"] as (...call: unknown[]) => void, undefined, call);
          },
          watch: (call: Watcher) => {
            this.#update();
            this.#watch(call);
            Reflect.apply(implementation["watch"] as (call: Watcher) => void, undefined, [call]);
          },
        }),
    });
  }

  #watch(call: Watcher): void {
    this.#watchers.add(call);
    call.once("cancelled", () => {
      this.#watchers.delete(call);
      if (this.#watchers.size === 0) this.#stopPolling();
    });
    this.#timer ??= setInterval(() => this.#update(), POLL_INTERVAL_MS).unref();
  }

  #stopPolling(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** NOT_SERVING from here on. Watchers are notified and disconnected, since they would keep the server from draining. */
  stop(): void {
    this.#stopPolling();
    this.#stopped = true;
    this.#update();
    for (const watcher of this.#watchers) watcher.end();
    this.#watchers.clear();
  }

  #update(): void {
    const serving = !this.#stopped && this.#isReady();
    if (serving === this.#serving) return;
    this.#serving = serving;
    for (const name of NAMES) this.#health.setStatus(name, serving ? "SERVING" : "NOT_SERVING");
  }
}
