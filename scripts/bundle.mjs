#!/usr/bin/env node
// Bundles `folio` and its libraries into a few files instead of 1600. Finding and loading those files was most of a node's
// startup time, and users don't have to install them. Tests bundle earlier versions the same way:
// bundle.mjs [ENTRY FOLDER], with both paths relative to the repository root.
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { build } from "esbuild";
import { collectLicences } from "./licences.mjs";
import { root } from "./paths.mjs";

const levelBinding = "classic-level/binding.js";
/** Native modules, which stay in node_modules as dependencies of the package. */
const external = [levelBinding, "@node-rs/crc32"];
/** Dependencies of earlier versions that are no longer installed. The old nodes that tests run never load them. */
const removedDependencies = ["read-excel-file"];

/** Files that libraries load relative to their own folder. Every library that uses __dirname must be listed here. */
const libraryFiles = {
  "@fastify/swagger": ["package.json"],
  "@fastify/swagger-ui": ["static"],
  "@grpc/grpc-js": ["proto"],
  "@grpc/reflection": ["build/proto"],
  "grpc-health-check": ["proto"],
  // These only mention __dirname in comments.
  "@colors/colors": [],
  commander: [],
  // These only use it for logging workers, which Folio doesn't start.
  pino: [],
  "thread-stream": [],
};

/** CommonJS libraries load Node's built-ins with `require`, which ES modules don't have. Some libraries import `createRequire` themselves. */
const banner = `import { createRequire as requireFor } from "node:module";
import { join as joinPath } from "node:path";
import { fileURLToPath as pathOfUrl } from "node:url";
const require = requireFor(import.meta.url);
const folderIn = (library, folder) => joinPath(pathOfUrl(new URL("libraries", import.meta.url)), library, folder);`;

const scriptBanner = `(function (module, require, importMeta) {
"use strict";
const folderIn = (library, folder) =>
  require("node:path").join(require("node:url").fileURLToPath(new URL("libraries", importMeta.url)), library, folder);`;

const [entry, folder = "dist/bin/folio"] = process.argv.slice(2);
/** The command line, and the thread of an embedded node. Earlier versions only have the command line. */
const entryPoints =
  entry === undefined
    ? { main: "src/cli/main.ts", "node-thread": "src/node/embedded/node-thread.ts" }
    : { main: entry };
const outdir = join(root, folder);

/** Lets libraries find their files beside the bundle. */
const folders = {
  name: "library folders",
  setup({ onLoad }) {
    onLoad({ filter: /[\\/]node_modules[\\/].*\.js$/ }, ({ path }) => {
      const source = readFileSync(path, "utf8");
      if (!source.includes("__dirname")) return undefined;
      const [home, library] = /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path.replaceAll("\\", "/"));
      const files = libraryFiles[library];
      if (files === undefined) {
        return { errors: [{ text: `${library} uses __dirname: list the files that it needs in scripts/bundle.mjs` }] };
      }
      for (const file of files) cpSync(join(home, file), join(outdir, "libraries", library, file), { recursive: true });
      const inside = relative(home, dirname(path)).replaceAll("\\", "/");
      const expression = `folderIn(${JSON.stringify(library)}, ${JSON.stringify(inside)})`;
      return { contents: source.replaceAll("__dirname", expression) };
    });
  },
};

/**
 * `level` and `classic-level` accept later versions of their dependencies, and a user's project may have those. So their
 * JavaScript is bundled, and only the native part is loaded from the `classic-level` that Folio pins.
 */
const pinnedLevel = {
  name: "LevelDB in the tested versions",
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/binding$/ }, ({ resolveDir }) =>
      basename(resolveDir) === "classic-level" ? { path: levelBinding, external: true } : undefined,
    );
  },
};

/** An `import` of node:http evaluates its lazy WebSocket export, and so loads all of undici. A `require` doesn't. */
const lazyHttp = {
  name: "node:http without undici",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:http$/ }, ({ path, kind }) =>
      kind === "import-statement" ? { path, namespace: "lazy" } : undefined,
    );
    onLoad({ filter: /^/, namespace: "lazy" }, ({ path }) => ({ contents: `module.exports = require("${path}");` }));
  },
};

const options = {
  absWorkingDir: root,
  external: [...external, ...(entry === undefined ? [] : removedDependencies)],
  bundle: true,
  platform: "node",
  target: "node20",
  // Only clashing names are changed, by appending a digit. Keeping those too would redefine `name` on every closure that is
  // created, which adds a tenth to the cost of a REST draw. Folio's errors set their names explicitly.
  keepNames: false,
  logLevel: "warning",
};

/** Bundles `folio node` again as one function, because src/cli/serve/code-cache.ts can't cache the code of ES modules. */
async function bundleNodeScript(nodeEntry) {
  const { outputFiles } = await build({
    ...options,
    entryPoints: [nodeEntry],
    plugins: [folders, pinnedLevel],
    format: "cjs",
    define: { "import.meta": "importMeta" },
    supported: { "dynamic-import": false },
    banner: { js: scriptBanner },
    footer: { js: "})" },
    write: false,
  });
  // esbuild leaves other characters in comments and regular expressions. V8 stores an ASCII source in half the memory.
  const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  writeFileSync(join(outdir, "node-script.js"), outputFiles[0].text.replace(/[\u0080-\uffff]/g, escaped));
}

// Chunk names contain a content hash, so stale chunks would pile up.
rmSync(outdir, { recursive: true, force: true });
const { metafile } = await build({
  ...options,
  entryPoints: Object.fromEntries(Object.entries(entryPoints).map(([name, path]) => [name, join(root, path)])),
  outdir,
  plugins: [folders, pinnedLevel, lazyHttp],
  banner: { js: banner },
  splitting: true,
  format: "esm",
  metafile: true,
});
// Earlier versions have no code cache.
const serve = join(dirname(join(root, entryPoints.main)), "serve");
if (existsSync(join(serve, "code-cache.ts"))) await bundleNodeScript(join(serve, "node.ts"));
writeFileSync(join(outdir, "LICENSES.txt"), collectLicences(Object.keys(metafile.inputs)));
