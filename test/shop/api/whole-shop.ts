import { equal } from "node:assert/strict";
import type { Test } from "tap";
import type { Command } from "../../../src/sequence/command.js";
import { encodeCommand } from "../../../src/sequence/machine/codec/commands.js";
import { SEQUENCE_MACHINE_ID } from "../../../src/sequence/machine/sequence-machine.js";
import { provenance } from "../../../src/server/api/schema/caller.js";
import { startStockServer } from "./inventory/stock-edge.js";
import { startServices, stockUp } from "./orders/services.js";

export const CART = { user_id: 1, currency: "EUR", lines: [{ product_id: "LAMP", quantity: 2 }] };
export const SINGLE = { user_id: 1, product_id: "LAMP", quantity: 1, total_price: 1 };

/** Users, orders and stock over one state, with one customer and ten lamps. */
export async function openShop(t: Test, settings?: Parameters<typeof startServices>[1]) {
  const shop = await serveShop(t, settings);
  await shop.users("POST", "/api/v1/users", { email: "ada@example.com", name: "Ada", age: 36 });
  await stockUp(shop, { LAMP: 10 });
  return shop;
}

/** Like `openShop`, but it adds no data. */
export async function serveShop(t: Test, settings?: Parameters<typeof startServices>[1]) {
  const services = await startServices(t, settings);
  const { replica, orders } = services;
  const stock = await startStockServer(t, { replica });
  return {
    ...services,
    stock,
    place: async (order: object = CART) => equal((await orders("POST", "/api/v1/orders", order)).status, 201),
    setStatus: (id: number, status: string, reason?: string) =>
      orders("PUT", `/api/v1/orders/${id}`, { status, reason }),
    change: (body: object) => stock.call("POST", "/api/v1/stock/changes", { product_id: "LAMP", ...body }),
    history: async () => (await stock.call("GET", "/api/v1/stock/changes")).body["data"],
    lamps: () => replica.inventory.tables.product("LAMP")?.available,
    /** Applies an operator's command, such as a reset, to the invoice sequence INV. */
    operate: (fields: object) => {
      const by = provenance({}, { principal: "", requestId: "r" });
      const payload = encodeCommand({ prefix: "INV", provenance: by, ...fields } as Command);
      const resolve = (result: unknown) => equal(Object(result).detail, undefined);
      replica.propose({ machine: SEQUENCE_MACHINE_ID, payload }, 0, { resolve, fail: (code) => t.fail(code) });
    },
  };
}
