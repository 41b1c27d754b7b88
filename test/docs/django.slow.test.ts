import { join } from "node:path";
import t from "tap";
import { outputOf, succeeds } from "../clients/language.js";
import { ADMIN_KEY, DEFAULT_CREATION, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { openClient } from "../support/client.js";
import { postgres, withoutPostgres } from "../support/postgres.js";
import { exampleOf, root } from "./page.js";

const PYTHON = "/usr/bin/python3";

function withoutDjango(): string | false {
  if (process.env["FOLIO_TEST_ALL"] === "1" || succeeds(`${PYTHON} -c 'import django, psycopg2, grpc'`)) return false;
  return "left out: Django is not installed (Debian: python3-django python3-psycopg2 python3-grpcio)";
}

t.test(
  "with Django, numbers follow the real transaction",
  { skip: withoutPostgres() || withoutDjango() },
  async (t) => {
    const [cluster, server] = await Promise.all([
      inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION }),
      postgres(t),
    ]);
    const format = { template: "{YYYY}{MM}{DD}-{SEQ:1}", resetRule: "daily" };
    const operator = openClient(t, { addresses: [cluster.grpc(1)], apiKey: ADMIN_KEY });
    await operator.updateConfig("INV", { ...format, gapPolicy: "reuse", documentRequired: true });
    const models = exampleOf("django_invoice.py").replace(/127\.0\.0\.1:909\d/g, cluster.grpc(1));
    const env = {
      ...Object.fromEntries(Object.entries(server).map(([name, value]) => [`PG${name.toUpperCase()}`, String(value)])),
      PYTHONPATH: `${t.testdir({ shop: { "models.py": models } })}:${join(root, "clients/python/src")}`,
    };
    const parameters = ["-B", join(root, "test/docs/django_invoice_test.py")];
    t.match(await outputOf({ program: PYTHON, parameters, env }), /^Ran \d\d tests .*\n\nOK$/m);
  },
);
