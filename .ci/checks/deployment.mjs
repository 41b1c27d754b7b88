import { billOfMaterials } from "../../scripts/sbom.mjs";
import { atLeast, CheckFailure, runTests } from "./outcome.mjs";

export const name = "deployment";
export const about =
  "Dockerfile and docker-compose.yml agree with the configuration contract and the repository, and the image's bill of " +
  "materials lists the libraries that ship";

export function run() {
  const tested = runTests("test/deploy/deployment.test.ts", 10);
  const { components } = billOfMaterials();
  const names = new Set(components.map((component) => component.name));
  const isRequired = (library) => components.some(({ name, scope }) => name === library && scope === "required");
  // Installed beside folio, inside its bundle, and inside the console's.
  const missing = ["level", "fastify", "preact"].filter((library) => !isRequired(library));
  const needless = ["tap", "esbuild"].filter((library) => names.has(library));
  if (missing.length > 0) throw new CheckFailure(`the bill of materials doesn't require ${missing.join(", ")}`);
  if (needless.length > 0)
    throw new CheckFailure(`the bill of materials lists development tools: ${needless.join(", ")}`);
  return `${tested}, ${atLeast(names.size, 100, "libraries")}`;
}
