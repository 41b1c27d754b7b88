import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import t from "tap";

t.test("to load what the calls are loads neither gRPC nor the server", async (t) => {
  const { metafile } = await build({
    entryPoints: [fileURLToPath(new URL("../../src/api/endpoints.js", import.meta.url))],
    bundle: true,
    write: false,
    metafile: true,
    platform: "node",
    format: "esm",
    packages: "external",
  });
  const modules = Object.values(metafile.inputs).flatMap(({ imports }) => imports.map(({ path }) => path));
  t.ok(modules.includes("typebox"), "their schemas are loaded");
  t.same(
    modules.filter((path) => /^@?(?:grpc|fastify)|\/generated\/|\/server\.js$/.test(path)),
    [],
  );
});
