import type { Test } from "tap";
import { shopRoutes } from "../../src/shop/api/rest-scope.js";
import { inlinedOpenApi } from "../server/api/harness/openapi.js";
import { startTestServer } from "../server/api/harness/rest.js";
import { startStockServer, stockOf } from "../shop/api/inventory/stock-edge.js";
import { startServices } from "../shop/api/orders/services.js";
import { commandLineSurface } from "./command-line.js";
import { goSurface } from "./go.js";
import { httpSurface } from "./http.js";
import { protocolSurface } from "./protocols.js";
import { pythonSurface } from "./python.js";
import type { Surface } from "./surface.js";
import { typescriptSurface } from "./typescript.js";

/** Everything that callers' programs depend on, by the name of its frozen file. */
export const surfaces: Readonly<Record<string, (t: Test) => Surface | Promise<Surface>>> = {
  http: allPorts,
  protocols: protocolSurface,
  "command-line": commandLineSurface,
  typescript: () =>
    typescriptSurface(
      "src/client/index.ts",
      "src/server/node/embedded/start-node.ts",
      "src/server/node/embedded/testing.ts",
    ),
  // Its classes have the same names as those of the main entry point.
  "typescript-fetch": () => typescriptSurface("src/client/fetch.ts"),
  python: pythonSurface,
  go: goSurface,
};

async function allPorts(t: Test): Promise<Surface> {
  const { apps, backend, replica } = await startServices(t);
  const { app } = await startTestServer(t, { plugins: [shopRoutes({ orders: backend, stock: stockOf(replica) })] });
  const ports = { rest: app, stock: (await startStockServer(t)).app, users: apps.users, orders: apps.orders };
  const documents = Object.entries(ports).map(async ([port, one]) => httpSurface(port, await inlinedOpenApi(one)));
  return new Map((await Promise.all(documents)).flatMap((surface) => [...surface]));
}
