#!/usr/bin/env node
// Runs `npm audit` on the bill of materials. Folio's own lockfile would miss some of the libraries that ship, such as
// Swagger UI, which is a copy inside another package. Run it after scripts/prepare.mjs.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { billOfMaterials } from "./sbom.mjs";

const dependencies = {};
const packages = { "": { dependencies } };
for (const { name, version } of billOfMaterials().components) {
  // A library that ships in several versions needs an alias for each further one.
  const alias = Object.hasOwn(dependencies, name) ? `${name}-${version}` : name;
  dependencies[alias] = alias === name ? version : `npm:${name}@${version}`;
  packages[`node_modules/${alias}`] = { name, version };
}

const project = mkdtempSync(join(tmpdir(), "folio-audit-"));
try {
  writeFileSync(join(project, "package.json"), JSON.stringify({ dependencies }));
  writeFileSync(join(project, "package-lock.json"), JSON.stringify({ lockfileVersion: 3, packages }));
  const { status } = spawnSync("npm audit --package-lock-only", { cwd: project, shell: true, stdio: "inherit" });
  process.exitCode = status ?? 1;
} finally {
  rmSync(project, { recursive: true, force: true });
}
