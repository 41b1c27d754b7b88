#!/usr/bin/env node
// Makes `folio` of the sources and the libraries that they use: a few files instead of 1600. Most of the time that a
// new node took to start went into finding, reading and linking those; and who installs Folio does not install them. Tests
// bundle earlier versions by the same way: bundle.mjs [ENTRY FOLDER], both from the checkout's root on.
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { build } from "esbuild";
import { licencesOf } from "./licences.mjs";
import { root } from "./paths.mjs";

/**
 * Compiled for each platform: they stay where npm has put them, and are dependencies of the package. The second is the first
 * one's own, by which earlier versions named it.
 */
const external = ["level", "classic-level", "@node-rs/crc32"];
/** Of earlier versions, and not installed any more: their nodes, which the tests run, do not load them. */
const gone = ["read-excel-file"];

/** What libraries look for beside their code, from their own folder on. Every library that names its folder stands here. */
const filesOfLibraries = {
  "@fastify/swagger": ["package.json"],
  "@fastify/swagger-ui": ["static"],
  "@grpc/grpc-js": ["proto"],
  "@grpc/reflection": ["build/proto"],
  "grpc-health-check": ["proto"],
  // Named in comments only.
  "@colors/colors": [],
  commander: [],
  // Workers that write logs: Folio's writes its own.
  pino: [],
  "thread-stream": [],
};

/** CommonJS libraries ask for parts of Node by `require`, which modules do not have. Some libraries import `createRequire` themselves. */
const banner = `import { createRequire as requireFor } from "node:module";
import { join as joinPath } from "node:path";
import { fileURLToPath as pathOfUrl } from "node:url";
const require = requireFor(import.meta.url);
const folderIn = (library, folder) => joinPath(pathOfUrl(new URL("libraries", import.meta.url)), library, folder);`;

const [entry, folder = "dist/bin/folio"] = process.argv.slice(2);
/** The command, and the thread of a node that runs in somebody's program. Earlier versions have the command only. */
const entryPoints =
  entry === undefined
    ? { main: "src/cli/main.ts", "node-thread": "src/node/embedded/node-thread.ts" }
    : { main: entry };
const outdir = join(root, folder);

/** Lets libraries find their files beside the bundle. */
const folders = {
  name: "folders of libraries",
  setup({ onLoad }) {
    onLoad({ filter: /[\\/]node_modules[\\/].*\.js$/ }, ({ path }) => {
      const source = readFileSync(path, "utf8");
      if (!source.includes("__dirname")) return undefined;
      const [home, library] = /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path.replaceAll("\\", "/"));
      const files = filesOfLibraries[library];
      if (files === undefined) {
        return { errors: [{ text: `${library} looks for files of its own: name them in scripts/bundle.mjs` }] };
      }
      for (const file of files) cpSync(join(home, file), join(outdir, "libraries", library, file), { recursive: true });
      const inside = relative(home, dirname(path)).replaceAll("\\", "/");
      const expression = `folderIn(${JSON.stringify(library)}, ${JSON.stringify(inside)})`;
      return { contents: source.replaceAll("__dirname", expression) };
    });
  },
};

// Names of parts change with their content: the old ones would stay.
rmSync(outdir, { recursive: true, force: true });
const { metafile } = await build({
  entryPoints: Object.fromEntries(Object.entries(entryPoints).map(([name, path]) => [name, join(root, path)])),
  absWorkingDir: root,
  outdir,
  external: [...external, ...(entry === undefined ? [] : gone)],
  plugins: [folders],
  banner: { js: banner },
  bundle: true,
  splitting: true,
  platform: "node",
  format: "esm",
  target: "node20",
  // Only what has the same name as another part is renamed, by a digit at its end. To keep that name, too, each closure would define
  // it anew whenever it is made, a tenth of what a draw over REST costs. Folio's errors state their names.
  keepNames: false,
  logLevel: "warning",
  metafile: true,
});
writeFileSync(join(outdir, "LICENSES.txt"), licencesOf(Object.keys(metafile.inputs)));
