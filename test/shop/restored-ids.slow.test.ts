import { equal } from "node:assert/strict";
import { cp } from "node:fs/promises";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { planKeeperIn } from "../../src/raft/data-dir/markers.js";
import { planShopRestore } from "../../src/shop/state-machines.js";
import { HOST } from "../cluster/harness/real-cluster.js";
import { archiveWorld } from "../server/recovery/archive/archived-node.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { shopAt } from "./shop-node.js";

const NO_ARCHIVE = { BACKUP_TO: "" };

/** A shop that is backed up while still empty, and then gets users 1 to 3 and held orders 1 to 3, but draws no number. */
async function lostShop(t: Test) {
  const world = await archiveWorld(t);
  let customers = 0;
  const start = async (name: string, env = {}) => {
    const { rest } = (await freePorts(1, HOST))(1);
    const { stop } = await world.start(name, { ORDERS_ENABLED: "true", PORT: `${rest}`, ...env });
    const shop = shopAt(`http://${HOST}:${rest}`);
    /** Registers a customer and holds a cart for her. @returns both ids */
    const serve = async () => {
      const email = `customer-${++customers}@example.com`;
      const { data: user } = await shop.call("POST /users", { email, name: "Ada", age: 36 });
      await shop.call("POST /products", { product_id: "LAMP", name: "Lamp", available: 100, price: 1 });
      return [user.id, (await shop.place(email, { user_id: user.id, hold_seconds: 900 })).data.id];
    };
    return { ...shop, serve, stop };
  };
  const backup = world.path("folio.backup");
  const empty = await start("old");
  await empty.call("POST /sequences/INV", {});
  equal((await empty.run("backup", backup)).code, 0);
  await empty.stop();
  await cp(world.path("old"), world.path("behind"), { recursive: true });
  const old = await start("old");
  for (let count = 0; count < 3; count++) await old.serve();
  await old.stop();

  /** Runs a restore or recovery in a folder. @returns its `shop_warning` */
  const rebuild = async (command: readonly string[], name: string, options: string, env = {}) => {
    const node = ["--data-dir", world.path(name), "--node-id", "1", "--address", `${HOST}:7070`];
    const { code, stdout, stderr } = await folio([...command, ...node, ...options.split(" ")], env);
    equal(code, 0, stderr);
    return JSON.parse(stdout).shop_warning;
  };
  return { ...world, start, rebuild, fromFile: ["restore", backup], archived: { BACKUP_TO: world.archive } };
}

t.test("a restore skips the lost ids, even if the backup has no customer yet", async (t) => {
  const { rebuild, start, fromFile } = await lostShop(t);
  t.equal(await rebuild(fromFile, "new", "--safety-distance 1000000000"), undefined);
  const recover = ["recover", "--new-cluster", "--yes"];
  t.equal(
    await rebuild(recover, "new", "--safety-distance 0 --id-distance 5"),
    undefined,
    "skipped ids alone cause no warning",
  );
  const { serve, call } = await start("new", NO_ARCHIVE);
  const id = 1_000_000_006;
  t.strictSame(await serve(), [id, id]);
  for (const path of ["users/1", "orders/1", "orders/1/invoice"]) t.match(await call(`GET /${path}`), { status: 404 });
  t.match(await call("PUT /orders/1", { status: "cancelled" }), { status: 404 });
  for (const list of ["users", `orders?user_id=${id}`]) t.match(await call(`GET /${list}`), { data: [{ id }] });
});

t.test("the distance follows the highest ids of the replaced data, and its earlier skips", async (t) => {
  const { rebuild, start, fromFile } = await lostShop(t);
  t.match(
    await rebuild(fromFile, "old", "--replace --safety-distance 0 --id-distance 0"),
    "given out again, from order 4 and user 4",
  );
  t.match(
    await rebuild(fromFile, "old", "--replace --safety-distance 0 --id-distance 10"),
    "start at order 14 and user 14",
  );
  await rebuild(fromFile, "old", "--replace --safety-distance 100 --id-distance 10");
  t.strictSame(await (await start("old", NO_ARCHIVE)).serve(), [24, 24]);
});

t.test("the distance follows the highest ids of every archived history", async (t) => {
  const { rebuild, start, fromFile, archive, archived } = await lostShop(t);
  t.match(await rebuild(fromFile, "first", "--safety-distance 10", archived), "start at order 14 and user 14");
  const first = await start("first");
  t.strictSame(await first.serve(), [14, 14]);
  await first.stop();
  const next = "start at order 25 and user 25";
  t.match(await rebuild(fromFile, "second", "--safety-distance 10", archived), next);
  t.match(await rebuild(["restore", archive], "third", "--safety-distance 10"), next);
  t.match(await rebuild(["recover", "--new-cluster", "--yes"], "behind", "--safety-distance 10", archived), next);
});

t.test("a resumed recovery keeps the larger distance for ids", async (t) => {
  const { rebuild, path } = await lostShop(t);
  const keeper = await planKeeperIn(path("old"));
  await keeper.keep({ knownUntil: Date.now(), safetyDistance: 1, idDistance: 500 });
  t.match(
    await rebuild(["recover", "--new-cluster", "--yes"], "old", "--safety-distance 10"),
    "start at order 504 and user 504",
  );
});

t.test("with a distance of 0, no id is skipped, and the warning says so", async (t) => {
  const restored = { users: 1, orders: 3, isUsed: true };
  t.match(planShopRestore(restored, [], 0), {
    commands: [],
    warning: /given out again, from order 4 and user 2.*used up the lost ids/,
  });
});
