import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { once } from "../cluster/harness/wait.js";

const HOST = "127.0.0.1";

/** A TCP relay in front of a node, which can drop its connections silently or refuse all of them for a while. */
export interface Firewall {
  readonly address: string;
  /** Existing connections stay open but carry nothing more. New ones work. */
  forget(): void;
  /** Closes the existing connections. New ones work. */
  disconnect(): void;
  /** Resolves when it accepts connections again. */
  outage(durationMs: number): Promise<void>;
  close(): void;
}

export async function firewallTo(node: string): Promise<Firewall> {
  const sockets = new Set<Socket>();
  const server = createServer((client) => {
    const upstream = connect(Number(node.split(":")[1]), HOST);
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.add(from);
      from.pipe(to);
      from.on("error", () => to.destroy()).on("close", () => to.destroy());
    }
  });
  await once(server.listen(0, HOST), "listening");
  const { port } = server.address() as AddressInfo;
  const disconnect = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  const close = (): void => {
    server.close();
    disconnect();
  };
  return {
    address: `${HOST}:${port}`,
    forget: () => {
      for (const socket of sockets) socket.unpipe().pause();
    },
    outage: async (durationMs) => {
      close();
      await pause(durationMs);
      await once(server.listen(port, HOST), "listening");
    },
    disconnect,
    close,
  };
}
