import type { Test } from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import type { RestOptions } from "../../../../src/server/api/rest/types.js";
import { ReplicatedKeys } from "../../../../src/server/node/cluster-keys.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "./domain-backend.js";
import { ADMIN, call, startTestServer } from "./rest.js";

/**
 * Starts a REST server on the real state machine. `world` gives direct access to it. `make` creates a cluster key and
 * returns it. `callRest` uses the administrator key from the node's settings, unless it is given another.
 */
export async function startServerWithKeys(t: Test, options: Partial<RestOptions> = {}) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const held = new ReplicatedKeys(
    () => world.machine.tables.keyRing(),
    () => world.time,
  );
  const access = new ApiKeys({ clients: [], admins: ["admin-key"] }, held);
  const { app } = await startTestServer(t, { backend, access, ...options });
  const request = async (method: "GET" | "POST" | "DELETE", url: string, payload?: object, key?: string) => {
    const headers = key === undefined ? ADMIN : { "x-api-key": key };
    return call(app, { method, url: `/api/v1${url}`, headers, ...(payload === undefined ? {} : { payload }) });
  };
  const make = async (name: string, role: string, more: object = {}) => {
    const { status, body } = await request("POST", "/keys", { name, role, ...more });
    t.equal(status, 201, JSON.stringify(body));
    return String(body["key"]);
  };
  return { world, backend, access, app, callRest: request, make };
}
