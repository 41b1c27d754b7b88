// hanging-connections.ts runs this file in a separate network. The cases mostly wait, so they all run at once.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import t, { type Test } from "tap";
import { FolioClient } from "../../src/client/folio-client.js";
import { ADMIN_KEY, HOST, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { once, until } from "../cluster/harness/wait.js";
import { skipUnless } from "../support/probes.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { commandEnvironment } from "../tools/cli/harness/in-process.js";
import { go } from "./go.js";
import { type Driver, type Outcome, outputOf } from "./language.js";
import { python } from "./python.js";
import { overRest, typescriptDriver } from "./typescript.js";

const [hostsFile = "", cliEntry = ""] = process.argv.slice(2);

/** Less than the two minutes after which Linux itself gives up on an address that drops packets. */
const LIMIT_MS = 100_000;
const SLOW_MS = 8000;
const NEVER = Number.POSITIVE_INFINITY;
/** A REST client sets up its connection within one attempt, which gets a third of the deadline. */
const SLOW_REST_DEADLINE_MS = 45_000;

/** Makes one call with a client that is kept between calls. */
type Call = (name: "next" | "events") => Promise<Outcome>;

interface Client {
  readonly name: string;
  readonly usesRest: boolean;
  open(address: string, deadlineMs: number | undefined): Promise<Call>;
}

function driven(t: Test, name: string, start: (t: Test) => Driver, usesRest = false): Client {
  const open: Client["open"] = async (address, deadlineMs) => {
    const driver = start(t);
    // Over REST, a call to a domain name needs a key.
    const key = usesRest && { api_key: ADMIN_KEY };
    await driver.run("client", { addresses: [address], ...key, ...(deadlineMs ? { deadline_ms: deadlineMs } : {}) });
    return (call) => driver.run(call, call === "next" ? { prefix: "INV" } : { prefix: "INV", take: 1 });
  };
  return { name, usesRest, open };
}

const commandLine: Client = {
  name: "the command line",
  usesRest: true,
  open: async (address, deadlineMs) => (call) => {
    const deadline = deadlineMs === undefined ? [] : ["--deadline", `${deadlineMs}`];
    const parameters = [cliEntry, call, "INV", "--server", address, ...deadline];
    return outputOf({
      program: process.execPath,
      parameters,
      env: commandEnvironment({ FOLIO_API_KEY: ADMIN_KEY }),
    }).then(
      (answer) => ({ answer }),
      (error: Error) => ({ error: { message: error.message } }),
    );
  },
};

/** A load balancer that accepts every connection at once, and passes it on to the node after a delay. */
async function balancer(t: Test, nodePort: number, delayMsOf: (connection: number) => number) {
  const sockets: Socket[] = [];
  let connections = 0;
  const server = createServer((client) => {
    sockets.push(client.on("error", () => undefined));
    const delayMs = delayMsOf(++connections);
    if (delayMs === NEVER) return;
    const timer = setTimeout(() => {
      const node = connect(nodePort, HOST).on("error", () => client.destroy());
      sockets.push(node);
      client.pipe(node).pipe(client);
    }, delayMs);
    client.on("close", () => clearTimeout(timer));
  });
  t.teardown(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(server.listen(0, HOST), "listening");
  const { port } = server.address() as AddressInfo;
  /** The open connections carry nothing more, as when their node is frozen. */
  const freeze = () => {
    for (const socket of sockets) socket.unpipe().pause();
  };
  return { server, port, address: `${HOST}:${port}`, freeze };
}

const firstHangs = (connection: number) => (connection === 1 ? NEVER : 0);

/** Python dials IPv4 addresses from an IPv6 socket, if the machine has IPv6. */
const SOCKET_LISTS = ["/proc/net/tcp", "/proc/net/tcp6"].filter((list) => existsSync(list));

/** How many sockets are dialling 192.0.2.`host`. */
function dialsTo(host: number): number {
  // The kernel lists a connection's remote address in hexadecimal, last byte first. State 02 is SYN_SENT.
  const dialling = new RegExp(`${host.toString(16).padStart(2, "0")}0200C0:\\w+ 02 `, "gi");
  return SOCKET_LISTS.flatMap((list) => readFileSync(list, "utf8").match(dialling) ?? []).length;
}

let names = 0;

/** A name for an address that drops packets. It moves to the node once a client has dialled that address. */
function movingName(): { readonly name: string; moveOnceDialled(): Promise<void> } {
  names += 1;
  const name = `folio-${names}.test`;
  const old = `192.0.2.${names}`;
  appendFileSync(hostsFile, `${old} ${name}\n`);
  const host = names;
  const moveOnceDialled = async () => {
    await until(() => dialsTo(host) > 0, { what: `a connection to ${old}` });
    // Overwrites the file without truncating it, because other clients are reading it.
    const hosts = readFileSync(hostsFile, "utf8").replace(`${old} `, `${HOST.padEnd(old.length)} `);
    writeFileSync(hostsFile, hosts, { flag: "r+" });
  };
  return { name, moveOnceDialled };
}

/** Repeats a call until it succeeds. @returns how long that took, in milliseconds */
async function timeToSucceed(call: Call, name: Parameters<Call>[0] = "next"): Promise<number> {
  const began = performance.now();
  let last: Outcome | undefined;
  const succeeds = async () => {
    last = await call(name);
    return "answer" in last;
  };
  await until(succeeds, { limitMs: LIMIT_MS, what: () => `a success; the last outcome was ${JSON.stringify(last)}` });
  return performance.now() - began;
}

type Case = (t: Test, client: Client, nodePort: number) => Promise<number>;

function behindBalancer(delayMsOf: (connection: number) => number, name: Parameters<Call>[0], restDeadlineMs?: number) {
  const run: Case = async (t, client, nodePort) => {
    const { address } = await balancer(t, nodePort, delayMsOf);
    return timeToSucceed(await client.open(address, client.usesRest ? restDeadlineMs : undefined), name);
  };
  return run;
}

const cases: Readonly<Record<string, Case>> = {
  "draws when its first connection is accepted and never answered": behindBalancer(firstHangs, "next"),
  "reads events when its first connection is accepted and never answered": behindBalancer(firstHangs, "events"),
  "draws when every connection takes 8 s to set up": behindBalancer(() => SLOW_MS, "next", SLOW_REST_DEADLINE_MS),
  "draws when its first connection is never answered, and the others take 8 s": behindBalancer(
    (connection) => firstHangs(connection) + SLOW_MS,
    "next",
    SLOW_REST_DEADLINE_MS,
  ),
  "draws when its connection falls silent, and the next one is never answered": async (t, client, nodePort) => {
    const { address, freeze } = await balancer(t, nodePort, (connection) => (connection === 2 ? NEVER : 0));
    const call = await client.open(address, undefined);
    await timeToSucceed(call);
    freeze();
    return timeToSucceed(call);
  },
  // After a refusal, gRPC fails calls at once instead of letting them time out, even while it is connecting again.
  "draws when connections are refused, and then one is never answered": async (t, client, nodePort) => {
    const { server, port, address } = await balancer(t, nodePort, firstHangs);
    server.close();
    const call = await client.open(address, undefined);
    if ("answer" in (await call("next"))) throw new Error("the connection wasn't refused");
    await once(server.listen(port, HOST), "listening");
    return timeToSucceed(call);
  },
  "draws when a name has moved, and its old address drops packets": async (_t, client, nodePort) => {
    const { name, moveOnceDialled } = movingName();
    const call = await client.open(`${name}:${nodePort}`, undefined);
    const [timeMs] = await Promise.all([timeToSucceed(call), moveOnceDialled()]);
    return timeMs;
  },
};

/** A socket that is dialling keeps the process alive. */
async function closesDiallingSpare(): Promise<void> {
  const client = new FolioClient({ addresses: ["192.0.2.254:9090"], deadlineMs: 500 });
  await until(async () => {
    await client.next("INV").catch(() => undefined);
    return dialsTo(254) === 2;
  });
  client.close();
  await until(() => dialsTo(254) < 2, { what: "the spare's socket to close" });
}

t.setTimeout(0);
await t.test("connections that hang while they are set up", { timeout: 0 }, async (t) => {
  const clients = [
    driven(t, "TypeScript", typescriptDriver),
    driven(t, "fetch", (t) => typescriptDriver(t, overRest), true),
    commandLine,
  ];
  for (const language of [python, go]) {
    const missing = language.missing();
    if (skipUnless(missing === undefined, `${missing}`) !== false) continue;
    const { drivers } = await language.install(temporaryFolder(t));
    for (const [name, start] of Object.entries(drivers))
      clients.push(driven(t, `${language.name} with ${name}`, start));
  }
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const ports = { grpc: Number(cluster.grpc(1).split(":")[1]), rest: Number(new URL(cluster.rest(1)).port) };
  // Gives the readers an event.
  await timeToSucceed(await commandLine.open(cluster.rest(1), undefined));

  const runs = clients.flatMap((client) =>
    Object.entries(cases)
      // The fetch client has no events.
      .filter(([name]) => client.name !== "fetch" || !name.includes("events"))
      .map(([name, run]) =>
        run(t, client, client.usesRest ? ports.rest : ports.grpc).then(
          (timeMs) => t.pass(`${client.name} ${name}, after ${(timeMs / 1000).toFixed(1)} s`),
          (error: Error) => t.fail(`${client.name} ${name}: ${error.message}`, { diagnostic: false }),
        ),
      ),
  );
  await Promise.all([...runs, t.resolves(closesDiallingSpare(), "TypeScript closes a spare that is dialling")]);
});

// grpc-js doesn't close a socket that is still dialling, which would keep this process alive for two more minutes.
process.exit(t.passing() ? 0 : 1);
