#!/usr/bin/env node
// Bundles the console and the store's page for the browser. Given a file, it only checks that it could be bundled.
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { build } from "esbuild";
import { collectLicences } from "./licences.mjs";
import { root } from "./paths.mjs";

const outdir = join(root, "dist/bin/console");

/**
 * Files that must not end up in the browser. .ci/dependency-cruiser.cjs lets the console import the server's types, so
 * only the bundler can tell whether server code comes along with them.
 */
const SERVER_CODE = /^src\/(server|tools\/cli|raft)\/|node_modules\/(typebox|fastify|@grpc)\//;
/** Exceptions to SERVER_CODE: these files only list names, and import no server code. */
const SHARED = /^src\/server\/(public\/api|api\/(audit\/export-columns|auth\/roles|schema\/setting-names))\.ts$/;

const noServerCode = {
  name: "no server code",
  setup(bundler) {
    bundler.onLoad({ filter: /./ }, ({ path }) => {
      const file = relative(root, path).split(sep).join("/");
      if (!SERVER_CODE.test(file) || SHARED.test(file)) return undefined;
      return { errors: [{ text: `${file} is server code, and must not reach the console: use \`import type\`` }] };
    });
  },
};

/**
 * Keeps `import()` calls for these separately built bundles as they are, so the browser loads them on demand. A static
 * import of a file with the same name is bundled normally.
 */
const onDemand = {
  name: "on demand",
  setup(bundler) {
    bundler.onResolve(
      {
        filter:
          /^\.\/(dashboard|findings|lists|month-end-page|plot|product-lists|report-text|samples|shop-views|zip)\.js$/,
      },
      ({ path, kind }) => (kind === "dynamic-import" ? { path, external: true } : undefined),
    );
  },
};

/**
 * Marks the modules in these folders as free of side effects. esbuild can't prove that itself, and would keep their
 * lookup tables in the bundle even if no page uses them.
 */
const pureRules = {
  name: "pure rules",
  setup(bundler) {
    bundler.onResolve({ filter: /^\..*\.js$/ }, ({ path, resolveDir }) => {
      const file = join(resolveDir, path).replace(/\.js$/, ".ts");
      const isPure = ["src/sequence", "src/server", "src/client"].some((folder) =>
        file.startsWith(join(root, folder, sep)),
      );
      return isPure ? { path: file, sideEffects: false } : undefined;
    });
  },
};

const options = {
  plugins: [noServerCode, onDemand, pureRules],
  entryPoints: {
    findings: join(root, "src/tools/console/cluster/findings.ts"),
    lists: join(root, "src/tools/console/import/lists.ts"),
    plot: join(root, "src/tools/console/dashboard/plot.ts"),
    "product-lists": join(root, "src/shop/console/parts/product-lists.ts"),
    "report-text": join(root, "src/tools/console/sequences/reports/report-text.ts"),
    samples: join(root, "src/tools/console/sequences/drawing/samples.ts"),
    zip: join(root, "src/tools/console/month-end/zip.ts"),
    store: join(root, "src/shop/console/store/main.tsx"),
  },
  absWorkingDir: root,
  outdir,
  tsconfig: join(root, "src/tools/console/tsconfig.json"),
  bundle: true,
  loader: { ".md": "text" },
  // The list reader was written for Node, and needs Buffer.
  inject: [join(root, "src/tools/console/import/buffer.ts")],
  alias: {
    "node:buffer": join(root, "src/tools/console/import/buffer.ts"),
    "csv-parse": "csv-parse/browser/esm/sync",
    "csv-parse/sync": "csv-parse/browser/esm/sync",
  },
  minify: true,
  charset: "utf8",
  platform: "browser",
  format: "esm",
  target: ["chrome109", "firefox115", "safari16"],
  legalComments: "eof",
  logLevel: "warning",
  metafile: true,
};

/** The pages that console.js loads on demand, and the folders whose code goes into their bundles. */
const PAGE_BUNDLES = [
  { entry: "src/tools/console/dashboard/dashboard.tsx", folder: "src/tools/console/dashboard" },
  { entry: "src/tools/console/month-end/month-end-page.tsx", folder: "src/tools/console/month-end" },
  { entry: "src/shop/console/shop-views.tsx", folder: "src/shop" },
];

/** Builds a bundle of pages that imports all code outside its folder from console.js, and adds that code to `borrowed`. */
function buildPageBundle({ entry, folder }, borrowed) {
  const fromConsole = {
    name: "from the console",
    setup(bundler) {
      bundler.onResolve({ filter: /^(\.|preact)/ }, ({ path, resolveDir }) => {
        const module = path.startsWith(".") ? join(resolveDir, path) : path;
        if (module.startsWith(join(root, folder, sep))) return undefined;
        borrowed.add(module);
        return { path: "./console.js", external: true };
      });
    },
  };
  const plugins = [noServerCode, onDemand, fromConsole];
  return build({ ...options, entryPoints: [join(root, entry)], plugins, inject: [] });
}

/**
 * Builds console.js, and the pages that it loads on demand. All must use the same Preact and the same context, so those
 * pages import the shared code from console.js, which exports it under its real names. esbuild's own splitting would
 * spread the first page over two files, which may come from nodes of different versions.
 */
async function buildPages() {
  const borrowed = new Set();
  const pages = await Promise.all(PAGE_BUNDLES.map((bundle) => buildPageBundle(bundle, borrowed)));
  const { entryPoints: _entryPoints, outdir: _outdir, ...shared } = options;
  const exports = [...borrowed].sort().map((module) => `export * from ${JSON.stringify(module)};`);
  const stdin = { contents: ['import "./src/tools/console/main.tsx";', ...exports].join("\n"), resolveDir: root };
  return [...pages, await build({ ...shared, stdin, outfile: join(outdir, "console.js") })];
}

if (process.argv.length > 2) await build({ ...options, entryPoints: process.argv.slice(2), write: false });
else {
  rmSync(outdir, { recursive: true, force: true });
  const results = [await build(options), ...(await buildPages())];
  cpSync(join(root, "src/tools/console/index.html"), join(outdir, "index.html"));
  cpSync(join(root, "src/shop/console/store/store.html"), join(outdir, "store.html"));
  writeFileSync(
    join(outdir, "LICENSES.txt"),
    collectLicences(results.flatMap(({ metafile }) => Object.keys(metafile.inputs))),
  );
}
