import type { OpenPlugin, PluginPort } from "./plugin.js";

/** Starts and stops the ports and the background work of a node's plugins. */
export class OpenPlugins {
  readonly ports: readonly PluginPort[];
  readonly #work: readonly NonNullable<OpenPlugin["work"]>[];
  readonly #leavesCluster: boolean;

  constructor(plugins: readonly OpenPlugin[], { leave }: { readonly leave: boolean }) {
    this.ports = plugins.flatMap(({ ports }) => ports);
    this.#work = plugins.flatMap(({ work }) => work ?? []);
    this.#leavesCluster = leave;
  }

  /** @throws Error when a port is taken */
  async listen(host: string): Promise<void> {
    for (const { app, port } of this.ports) await app.listenAt(host, port);
    for (const work of this.#work) work.start();
  }

  /** Ends keep-alive on the plugins' ports, and retires their work. @returns whether this node may leave its cluster */
  async retire(): Promise<boolean> {
    await Promise.all(this.ports.map(({ app }) => app.endKeepAlive()));
    return !this.#leavesCluster || (await Promise.all(this.#work.map((work) => work.retire()))).every(Boolean);
  }

  async close(): Promise<void> {
    await Promise.all(this.ports.map(({ app }) => app.close()));
    await Promise.all(this.#work.map((work) => work.stop()));
  }
}
