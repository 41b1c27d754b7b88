import type { GuestPort, OpenGuest } from "./plugin.js";

/** Starts and stops the ports and the background work of a node's guests. */
export class OpenGuests {
  readonly ports: readonly GuestPort[];
  readonly #work: readonly NonNullable<OpenGuest["work"]>[];
  readonly #leavesCluster: boolean;

  constructor(guests: readonly OpenGuest[], { leave }: { readonly leave: boolean }) {
    this.ports = guests.flatMap(({ ports }) => ports);
    this.#work = guests.flatMap(({ work }) => work ?? []);
    this.#leavesCluster = leave;
  }

  /** @throws Error when a port is taken */
  async listen(host: string): Promise<void> {
    for (const { app, port } of this.ports) await app.listenAt(host, port);
    for (const work of this.#work) work.start();
  }

  /** Calls under way are answered, as the last ones of their connections. @returns whether this node may leave its cluster */
  async retire(): Promise<boolean> {
    await Promise.all(this.ports.map(({ app }) => app.endKeepAlive()));
    return !this.#leavesCluster || (await Promise.all(this.#work.map((work) => work.retire()))).every(Boolean);
  }

  async close(): Promise<void> {
    await Promise.all(this.ports.map(({ app }) => app.close()));
    await Promise.all(this.#work.map((work) => work.stop()));
  }
}
