#!/usr/bin/env node
// Bundles the console and the store's page for the browser.
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { collectLicences } from "./licences.mjs";
import { root } from "./paths.mjs";

const outdir = join(root, "dist/bin/console");

rmSync(outdir, { recursive: true, force: true });
const { metafile } = await build({
  entryPoints: {
    console: join(root, "src/console/main.tsx"),
    findings: join(root, "src/console/cluster/findings.ts"),
    lists: join(root, "src/console/import/lists.ts"),
    plot: join(root, "src/console/components/plot.ts"),
    store: join(root, "src/shop/console/store/main.tsx"),
  },
  // The page loads them on demand.
  external: ["./findings.js", "./lists.js", "./plot.js"],
  absWorkingDir: root,
  outdir,
  tsconfig: join(root, "src/console/tsconfig.json"),
  bundle: true,
  loader: { ".md": "text" },
  // The list reader was written for Node, and needs Buffer.
  inject: [join(root, "src/console/import/buffer.ts")],
  alias: {
    "node:buffer": join(root, "src/console/import/buffer.ts"),
    "csv-parse": "csv-parse/browser/esm/sync",
    "csv-parse/sync": "csv-parse/browser/esm/sync",
  },
  minify: true,
  platform: "browser",
  format: "esm",
  target: ["chrome109", "firefox115", "safari16"],
  legalComments: "eof",
  logLevel: "warning",
  metafile: true,
});
cpSync(join(root, "src/console/index.html"), join(outdir, "index.html"));
cpSync(join(root, "src/shop/console/store/store.html"), join(outdir, "store.html"));
writeFileSync(join(outdir, "LICENSES.txt"), collectLicences(Object.keys(metafile.inputs)));
