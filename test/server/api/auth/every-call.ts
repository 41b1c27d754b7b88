// Finds a node's routes and RPCs by watching its servers register them, and calls them without changing anything.
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { readFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { join } from "node:path";
import { Client, credentials, Metadata, Server, status } from "@grpc/grpc-js";
import type { FastifyInstance } from "fastify";
import type { Test } from "tap";
import { freePorts } from "../../../../cluster/free-ports.js";
import { InProcessNode } from "../../../cluster/harness/in-process-node.js";
import { fetch, until, within } from "../../../cluster/harness/wait.js";

const LOOPBACK = "127.0.0.1";
// biome-ignore format: several to a line
const PORTS = [
  "PORT", "GRPC_PORT", "PEER_PORT", "INVENTORY_PORT", "INVENTORY_METRICS_PORT", "STORE_PORT", "STORE_PAGE_PORT",
  "USERS_PORT", "ORDERS_PORT", "AUDIT_LOGS_PORT",
] as const;

/** The settings that make a node serve every optional route. The tests exceed the default rate limits. */
const EVERYTHING = {
  STORE_ID: "s1",
  DEMO_ENABLED: "true",
  TOKEN_SECRET: "0123456789abcdef0123456789abcdef",
  USER_SERVICE_RATE_LIMIT: "100000",
  ORDER_SERVICE_RATE_LIMIT: "100000",
  AUDIT_LOG_SERVICE_RATE_LIMIT: "100000",
  FRONT_PROCESSES: "0",
};

export interface Call {
  /** Such as "USERS_PORT GET /api/v1/users" or "GRPC_PORT /sequentialid.SequentialIDService/GetNext". */
  readonly name: string;
  /** @returns the HTTP status, or its equivalent for gRPC */
  send(key: string | undefined, headers: CallHeaders): Promise<number>;
}

/** An RPC has no Host, and sends the others as metadata. */
export type CallHeaders = { readonly host: string } & Readonly<Record<string, string>>;

/** Starts a node with all its ports, until the test ends. It is only called over loopback. */
export async function nodeWithEveryPort(t: Test, settings: NodeJS.ProcessEnv) {
  const free = await freePorts(Math.ceil(PORTS.length / 3), LOOPBACK);
  const portAt = (index: number) => Object.values(free(Math.floor(index / 3) + 1))[index % 3];
  const ports = Object.fromEntries(PORTS.map((name, index) => [name, String(portAt(index))]));
  const folder = t.testdir();
  const env = { ...EVERYTHING, ...ports, DATA_DIR: join(folder, "data"), ...settings };
  const found = watchServers();
  const node = await InProcessNode.start({ id: 1, env, logPath: join(folder, "log") });
  const agent = new Agent({ keepAlive: true });
  const client = new Client(`${LOOPBACK}:${ports["GRPC_PORT"]}`, credentials.createInsecure());
  t.teardown(async () => {
    agent.destroy();
    client.close();
    node.signal("SIGTERM");
    await node.exited;
  });
  // The store is healthy once all ports listen and the node has a leader.
  const isUp = () =>
    fetch(`http://${LOOPBACK}:${ports["STORE_PAGE_PORT"]}/health`).then(
      ({ ok }) => ok,
      () => false,
    );
  await until(isUp, { what: () => `the node to serve:\n${node.lastLines().join("\n")}` }).finally(found.stop);
  const routes = found.routes.map(({ app, method, url }): Call => {
    const { port } = Object(app.server.address());
    const variable = PORTS.find((name) => ports[name] === String(port));
    return {
      name: `${variable} ${method} ${url}`,
      send: (key, headers) => callRoute({ agent, port, method, url }, key, headers),
    };
  });
  const rpcs = found.rpcs.map(
    (path): Call => ({ name: `GRPC_PORT ${path}`, send: (key, headers) => callRpc(client, path, key, headers) }),
  );
  return { routes, rpcs, ports, log: () => readFileSync(node.logPath, "utf8") };
}

/** Records the routes and RPCs of every server that this process creates, until `stop`. */
function watchServers() {
  const routes: { app: FastifyInstance; method: string; url: string }[] = [];
  const rpcs: string[] = [];
  const onApp = (message: unknown) => {
    const { fastify: app } = message as { fastify: FastifyInstance };
    app.addHook(
      "onRoute",
      ({ method, url }) => void routes.push(...[method].flat().map((one) => ({ app, method: one, url }))),
    );
  };
  subscribe("fastify.initialization", onApp);
  const { register } = Server.prototype;
  Server.prototype.register = function (this: Server, ...parts: Parameters<typeof register>) {
    rpcs.push(parts[0]);
    return register.apply(this, parts);
  } as typeof register;
  const stop = () => {
    unsubscribe("fastify.initialization", onApp);
    Server.prototype.register = register;
  };
  return { routes, rpcs, stop };
}

interface Route {
  readonly agent: Agent;
  readonly port: number;
  readonly method: string;
  readonly url: string;
}

/** The body is broken and the query is unknown, so a call that is admitted gets 400 instead of running. */
function callRoute({ url, ...route }: Route, key: string | undefined, sent: CallHeaders): Promise<number> {
  const path = `/${url.replace(/^\//, "").replaceAll(/:\w+|\*/g, "1")}?no_such_field=1`;
  const body = ["POST", "PUT", "PATCH", "DELETE"].includes(route.method) ? "{" : undefined;
  const headers = {
    ...sent,
    ...(key !== undefined && { "x-api-key": key }),
    ...(body !== undefined && { "content-type": "application/json", "content-length": body.length }),
  };
  const answered = new Promise<number>((resolve, reject) => {
    request({ ...route, host: LOOPBACK, path, headers }, (response) => resolve(response.resume().statusCode ?? 0))
      .on("error", reject)
      .end(body);
  });
  return within(`the response to ${route.method} ${url}`, answered);
}

const STATUSES: ReadonlyMap<status, number> = new Map([
  [status.UNAUTHENTICATED, 401],
  [status.PERMISSION_DENIED, 403],
  [status.UNIMPLEMENTED, 404],
]);

/** Sends one message, by default an empty one. On the wire, every kind of RPC is a stream in both directions. */
export function callRpc(
  client: Client,
  path: string,
  key: string | undefined,
  headers: CallHeaders,
  message: Uint8Array = Buffer.alloc(0),
): Promise<number> {
  const { host: _host, ...others } = headers;
  const metadata = Metadata.fromHttp2Headers(others);
  if (key !== undefined) metadata.set("x-api-key", key);
  const same = (bytes: Buffer) => bytes;
  const stream = client.makeBidiStreamRequest(path, same, same, metadata);
  const answered = new Promise<number>((resolve) => {
    stream.on("data", () => resolve(200));
    stream.on("status", ({ code }) => resolve(STATUSES.get(code) ?? 200));
    // The status says the same.
    stream.on("error", () => undefined);
  });
  stream.end(Buffer.from(message));
  return within(`the response to ${path}`, answered).finally(() => stream.cancel());
}
