import { spawn } from "node:child_process";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { Test } from "tap";
import { once } from "../../cluster/harness/wait.js";

// The cluster may have no route to this machine, so each connection travels through its own `kubectl exec` in the pod
// `load`. Unlike `kubectl port-forward`, that reaches the service as a pod does, and outlives the nodes' pods.

/** Each script ends with its input, which it buffers until it has a socket. */
const PREAMBLE = `
  const input = process.stdin.on("end", () => process.exit()).pipe(new stream.PassThrough());
  const join = (socket) => input.pipe(socket.on("close", () => process.exit())).pipe(process.stdout);`;

/** Waits while the service has no pod, so that clients don't start a `kubectl` for every retry. */
const CONNECT = `${PREAMBLE}
  (function attempt() {
    const socket = net.connect(Number(process.argv[1]), "folio", () => join(socket));
    socket.on("error", () => setTimeout(attempt, 1000));
  })();`;

const ACCEPT_ONE = `${PREAMBLE}
  const server = net.createServer((socket) => server.close() && join(socket)).listen(Number(process.argv[1]));`;

export class Tunnels {
  readonly #namespace: string;
  readonly #closers = new Set<() => unknown>();
  #isClosed = false;

  constructor(t: Test, namespace: string) {
    this.#namespace = namespace;
    t.teardown(() => this.close());
  }

  /** @returns an address on this machine that leads to a port of the service `folio` */
  async toService(port: number): Promise<string> {
    const server = createServer((socket) => this.#join(this.#run(CONNECT, port), socket)).listen(0, "127.0.0.1");
    this.#closers.add(() => server.close());
    await once(server, "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** Lets a port of the pod lead to a Unix socket of this machine. The client must send first. */
  toSocket(port: number, path: string): void {
    if (this.#isClosed) return;
    const child = this.#run(ACCEPT_ONE, port);
    child.stdout.once("readable", () => {
      this.#join(child, connect(path));
      this.toSocket(port, path);
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const close of this.#closers) close();
    this.#closers.clear();
  }

  #run(script: string, port: number) {
    const exec = ["--namespace", this.#namespace, "exec", "-i", "load", "--", "node", "--eval", script, `${port}`];
    const child = spawn("kubectl", exec, { stdio: ["pipe", "pipe", "ignore"] });
    child.stdin.on("error", () => undefined);
    this.#closers.add(() => child.stdin.end());
    return child;
  }

  #join(
    child: { readonly stdin: NodeJS.WritableStream; readonly stdout: NodeJS.ReadableStream },
    socket: Socket,
  ): void {
    socket.on("error", () => undefined).on("close", () => child.stdin.end());
    child.stdout.pipe(socket).pipe(child.stdin);
  }
}
