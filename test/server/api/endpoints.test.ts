import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import t from "tap";
import { AUDIT_KINDS } from "../../../src/sequence/audit-trail.js";
import { root } from "../../docs/page.js";

t.test("importing the endpoint definitions loads neither gRPC nor the server", async (t) => {
  const { metafile } = await build({
    entryPoints: [fileURLToPath(new URL("../../../src/server/api/endpoints.js", import.meta.url))],
    bundle: true,
    write: false,
    metafile: true,
    platform: "node",
    format: "esm",
    packages: "external",
  });
  const modules = Object.values(metafile.inputs).flatMap(({ imports }) => imports.map(({ path }) => path));
  t.ok(modules.includes("typebox"), "the import list includes the schema library");
  // The queries decode the log's and the state's own messages. All other generated code belongs to a gRPC service.
  t.same(
    modules.filter((path) => /^@?(?:grpc|fastify)|\/generated\/(?!folio\/(?:log|sequence)\/)|\/server\.js$/.test(path)),
    [],
  );
});

t.test("docs/api.md names every kind of audit record", async (t) => {
  const page = readFileSync(join(root, "docs/api.md"), "utf8");
  t.same(
    AUDIT_KINDS.filter((kind) => !page.includes(`\`${kind}\``)),
    [],
  );
});
