import t, { type Test } from "tap";
import { isFromFolio } from "../../src/client/rest/own-responses.js";
import { shopRoutes } from "../../src/shop/api/rest-scope.js";
import { inProcessCluster } from "../cluster/harness/real-cluster.js";
import type { OpenApiDocument } from "../released/http.js";
import { inlinedOpenApi } from "../server/api/harness/openapi.js";
import { startTestServer } from "../server/api/harness/rest.js";
import { startStockServer, stockOf } from "../shop/api/inventory/stock-edge.js";
import { startServices } from "../shop/api/orders/services.js";
import { folio } from "../tools/cli/harness/command-line.js";

interface Schema {
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly required?: readonly string[];
}

/** The fields that a successful response is sure to have. */
interface Shape {
  readonly path: string;
  readonly fields: readonly string[];
}

function requiredFields({ anyOf = [], oneOf = [], required = [] }: Schema): (readonly string[])[] {
  const variants = [...anyOf, ...oneOf].flatMap(requiredFields);
  return variants.length === 0 ? [required] : variants.map((fields) => [...required, ...fields]);
}

async function describedShapes(t: Test): Promise<Shape[]> {
  const { apps, backend, replica } = await startServices(t);
  const { app } = await startTestServer(t, {
    demo: { kill: () => undefined },
    plugins: [shopRoutes({ orders: backend, stock: stockOf(replica) })],
  });
  const shapes: Shape[] = [];
  for (const port of [app, (await startStockServer(t)).app, apps.users, apps.orders]) {
    const { paths } = await inlinedOpenApi<OpenApiDocument>(port);
    for (const [path, methods] of Object.entries(paths)) {
      const responses = Object.values(methods).flatMap((operation) => Object.entries(operation.responses));
      const schemas = responses.flatMap(([status, { content }]) =>
        status.startsWith("2") ? ((content?.["application/json"]?.schema as Schema | undefined) ?? []) : [],
      );
      shapes.push(...schemas.flatMap(requiredFields).map((fields) => ({ path, fields })));
    }
  }
  return shapes;
}

function isAccepted({ path, fields }: Shape): boolean {
  return isFromFolio(path.slice(1), Object.fromEntries(fields.map((field) => [field, null])));
}

/** Our clients call neither the probes nor these routes of older systems, which describe no required field. */
const NOT_CALLED =
  /^\/(livez|readyz?|health\/live|api\/v1\/sequence\/.*|v1\/admin\/rate-limit\/.*|v1\/inventory\/updates)$/;

t.test("every response that the API describes is accepted with only its required fields", async (t) => {
  const shapes = (await describedShapes(t)).filter(({ path }) => !NOT_CALLED.test(path));
  const rejected = shapes.filter((shape) => !isAccepted(shape));
  t.same(rejected, [], "the tables in src/client/rest/own-responses.ts cover the API");
  t.ok(shapes.length > 90, `${shapes.length} responses`);
  const fields = ["login_url", "next", "message", "status", "success"];
  t.same(
    shapes.filter(({ path }) => isAccepted({ path, fields })),
    [],
    "no route accepts a gateway's fields",
  );
});

t.test("a sequence may have the name of a route", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  for (const command of ["next", "status", "gaps", "audit"]) {
    t.match(await folio([command, "health", "--server", cluster.rest(1)]), { code: 0, stdout: /health/ }, command);
  }
});

t.test("`folio find` lists a document's numbers in several sequences", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const run = (line: string) => folio([...line.split(" "), "--server", cluster.rest(1)]);
  for (const prefix of ["acme:INV", "acme:DN"]) t.match(await run(`next ${prefix} --document-ref D1`), { code: 0 });
  t.match(await run("find acme:* --document-ref D1"), { code: 0, stdout: /DN.*INV/s });
});
