import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { Test } from "tap";
import { once } from "../cluster/harness/wait.js";

/** Accepts connections and never responds, like a frozen node. The test can pass a connection on to a real node. */
export async function silentServer(t: Test, port = 0) {
  /** Every connection that was accepted, in order. */
  const accepted: Socket[] = [];
  /** What each client has sent so far. The sockets are read, because otherwise they wouldn't report their end. */
  const received = new Map<Socket, Buffer[]>();
  const server = createServer((socket) => {
    accepted.push(socket.on("error", () => undefined));
    received.set(socket, []);
    socket.on("data", (bytes: Buffer) => received.get(socket)?.push(bytes));
  });
  const stop = () => {
    server.close();
    for (const socket of accepted) socket.destroy();
  };
  t.teardown(stop);
  await once(server.listen(port, "127.0.0.1"), "listening");
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    accepted,
    stop,
    /** The positions in `accepted` of the connections that are still open. */
    open: () => accepted.flatMap((socket, index) => (socket.closed ? [] : [index])),
    forward(index: number, node: { readonly address: string }): void {
      const socket = accepted[index] as Socket;
      const upstream = connect(Number(node.address.split(":")[1]), "127.0.0.1").on("error", () => socket.destroy());
      upstream.write(Buffer.concat(received.get(socket) ?? []));
      socket.on("close", () => upstream.destroy());
      socket.pipe(upstream).pipe(socket);
    },
  };
}
