import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import t, { type Test } from "tap";
import { checkUsers } from "../../../../src/shop/api/users/directory.js";
import { RemoteUsers } from "../../../../src/shop/api/users/remote-directory.js";
import { until } from "../../../cluster/harness/wait.js";
import { startServices, stockUp } from "./services.js";

// `RemoteUsers` looks up users in an external service, behind a circuit breaker. Its `circuit` is 0 when closed (calls
// pass), 1 when half-open (trial calls pass) and 2 when open (calls fail at once).

const ADA = { id: 7, email: "ada@example.com", name: "Ada", age: 36, active: true };
const ORDER = { user_id: 7, product_id: "P", quantity: 2, total_price: 5 };

/**
 * Starts a fake user service that knows user 7. Set `isDown` to make it fail with the status `failure`, or `isSilent`
 * to make it hang.
 */
async function userService(t: Test) {
  const service = { isDown: false, failure: 500, isSilent: false, calls: 0 };
  const listener: RequestListener = ({ url }, response) => {
    service.calls++;
    if (service.isSilent) return;
    if (service.isDown) response.writeHead(service.failure).end("{}");
    else if (url === "/api/v1/users/7") response.end(JSON.stringify({ success: true, data: ADA }));
    else response.writeHead(404).end("{}");
  };
  const server = createServer(listener);
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  t.teardown(() => {
    server.closeAllConnections();
    server.close();
  });
  return { service, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function untilCircuit(users: RemoteUsers, state: number): Promise<void> {
  await until(() => users.circuit === state, { what: `circuit state ${state}`, pollMs: 5 });
}

t.test("orders are accepted while the user service is down, and their users are verified later", async (t) => {
  const { service, url } = await userService(t);
  const directory = new RemoteUsers(url, { intervalMs: 60_000, openMs: 50 });
  const services = await startServices(t, { directory });
  const { orders, backend, replica } = services;
  await stockUp(services, { P: 10 });
  t.match(await orders("POST", "/api/v1/orders", ORDER), { status: 201, body: { data: { user: ADA } } });
  t.equal((await orders("POST", "/api/v1/orders", { ...ORDER, user_id: 8 })).status, 404);
  service.isDown = true;
  const taken = await orders("POST", "/api/v1/orders", ORDER);
  t.equal(taken.status, 201, "the first order during the outage is accepted");
  t.notOk("user" in Object(taken.body.data));
  await orders("POST", "/api/v1/orders", { ...ORDER, user_id: 8 });
  await checkUsers(backend, directory);
  t.equal((await backend.ordersToCheck()).length, 2, "both orders stay unverified during the outage");
  service.isDown = false;
  while ((await backend.ordersToCheck()).length > 0) {
    await pause(5);
    await checkUsers(backend, directory);
  }
  t.match((await orders("GET", "/api/v1/orders/2")).body, { data: { status: "pending", user: ADA } });
  t.match((await orders("GET", "/api/v1/orders/3")).body, { data: { status: "cancelled" } });
  t.equal(replica.inventory.tables.product("P")?.available, 6, "the cancelled order's stock is returned");
  const { name, email } = ADA;
  t.same(replica.orders.tables.order(2)?.customer, { name, email }, "the customer is stored for the invoice");
});

t.test("a shipped order is kept even if its user turns out to be invalid", async (t) => {
  const { service, url } = await userService(t);
  const directory = new RemoteUsers(url, { intervalMs: 60_000, openMs: 1 });
  const services = await startServices(t, { directory });
  const { orders, backend, replica } = services;
  await stockUp(services, { P: 10 });
  service.isDown = true;
  await orders("POST", "/api/v1/orders", { ...ORDER, user_id: 8 });
  await orders("PUT", "/api/v1/orders/1", { status: "shipped" });
  service.isDown = false;
  while ((await backend.ordersToCheck()).length > 0) {
    await pause(5);
    await checkUsers(backend, directory);
  }
  t.match((await orders("GET", "/api/v1/orders/1")).body, { data: { status: "shipped" } });
  t.equal(replica.inventory.tables.product("P")?.available, 8);
});

t.test("the circuit breaker opens when two of four calls fail, and closes after a successful call", async (t) => {
  const { service, url } = await userService(t);
  const users = new RemoteUsers(url, { intervalMs: 60_000, openMs: 50 });
  t.teardown(() => users.close());
  t.same(await users.find(7), { kind: "known", user: ADA });
  t.same(await users.find(8), { kind: "unknown" });
  t.equal(users.circuit, 0, "an unknown user doesn't count as a failure");
  service.isDown = true;
  t.same(await users.find(7), { kind: "unreachable" });
  t.equal(users.circuit, 0);
  await users.find(7);
  t.equal(users.circuit, 2);
  const { calls } = service;
  t.same(await users.find(7), { kind: "unreachable" });
  t.equal(service.calls, calls, "an open circuit doesn't call the service");
  await untilCircuit(users, 1);
  service.isDown = false;
  t.same(await users.find(7), { kind: "known", user: ADA });
  t.equal(users.circuit, 0);
});

t.test(
  "the circuit breaker detects each outage after three calls, no matter how long the previous outage lasted",
  async (t) => {
    const { service, url } = await userService(t);
    const users = new RemoteUsers(url, { intervalMs: 60_000, openMs: 50 });
    t.teardown(() => users.close());
    for (const outage of [1, 2, 3]) {
      service.isDown = true;
      service.calls = 0;
      // Simulate a long outage. The calls that the open circuit rejects must not delay detecting the next one.
      for (let count = 0; count < 300; count++) await users.find(7);
      t.ok(service.calls >= 3, `outage ${outage}`);
      await untilCircuit(users, 1);
      service.isDown = false;
      t.equal((await users.find(7)).kind, "known");
      t.equal(users.circuit, 0);
      service.isDown = true;
      service.calls = 0;
      for (let count = 0; count < 3; count++) await users.find(7);
      t.same([service.calls, users.circuit], [3, 2], "the circuit opens after exactly three calls");
      await untilCircuit(users, 1);
      service.isDown = false;
      await users.find(7);
    }
  },
);

t.test("the circuit breaker closes after the required number of successful trial calls", async (t) => {
  const { service, url } = await userService(t);
  const users = new RemoteUsers(url, { intervalMs: 60_000, openMs: 50, trials: 3 });
  t.teardown(() => users.close());
  service.isDown = true;
  for (let count = 0; count < 3; count++) await users.find(7);
  await untilCircuit(users, 1);
  service.isDown = false;
  // While the circuit is half-open, a single lookup makes all three trial calls.
  const { calls } = service;
  t.same(await users.find(7), { kind: "known", user: ADA });
  t.equal(service.calls, calls + 3);
  t.equal(users.circuit, 0);
  await users.find(7);
  t.equal(service.calls, calls + 4);
});

t.test("a slow user service delays only the first few orders", async (t) => {
  const { service, url } = await userService(t);
  service.isSilent = true;
  // Counted at the caller: on a busy machine, a request can time out before the service has seen it.
  const requests = t.capture(globalThis, "fetch", fetch);
  const directory = new RemoteUsers(url, { intervalMs: 60_000, openMs: 60_000, timeoutMs: 50 });
  const { orders } = await startServices(t, { directory });
  for (let count = 0; count < 6; count++) {
    const { status, body } = await orders("POST", "/api/v1/orders", ORDER);
    t.equal(status, 201);
    t.notOk("user" in Object(body.data));
  }
  t.equal(requests().length, 3, "later orders don't call the service");
});

t.test(
  "the circuit breaker opens once half of the user service calls fail, and opens again if a trial call fails",
  async (t) => {
    const { service, url } = await userService(t);
    const users = new RemoteUsers(url, { intervalMs: 60_000, openMs: 50 });
    t.teardown(() => users.close());
    for (const isDown of [false, true, false, true]) {
      t.equal(users.circuit, 0);
      service.isDown = isDown;
      t.equal((await users.find(7)).kind, isDown ? "unreachable" : "known");
    }
    t.equal(users.circuit, 2);
    await untilCircuit(users, 1);
    t.equal((await users.find(7)).kind, "unreachable");
    t.equal(users.circuit, 2, "one failed trial call reopens the circuit");
    await untilCircuit(users, 1);
    service.isDown = false;
    t.equal((await users.find(7)).kind, "known");
    t.equal(users.circuit, 0);
  },
);

t.test("a user service that rejects this node is logged, because waiting won't help", async (t) => {
  const { service, url } = await userService(t);
  const warnings: unknown[] = [];
  const logger = { warn: (message: unknown) => warnings.push(message) };
  const users = new RemoteUsers(url, { intervalMs: 60_000, openMs: 60_000, logger });
  t.teardown(() => users.close());
  service.isDown = true;
  for (const failure of [500, 401, 403]) {
    service.failure = failure;
    t.equal((await users.find(7)).kind, "unreachable");
  }
  t.equal(warnings.length, 2);
  t.match(warnings, [/status 401.*AUTH_JWT_SECRET/, /status 403/]);
});
