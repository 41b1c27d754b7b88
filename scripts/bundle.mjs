#!/usr/bin/env node
// Bundles `folio` and its libraries into a few files instead of 1600. Finding and loading those files was most of a node's
// startup time, and users don't have to install them. Tests bundle changed sources the same way:
// bundle.mjs [ENTRY FOLDER], with both paths relative to the repository root.
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { build, transform } from "esbuild";
import { collectLicences } from "./licences.mjs";
import { root } from "./paths.mjs";

const target = "node20";
const levelBinding = "classic-level/binding.js";
/** Native modules, which stay in node_modules as dependencies of the package. */
const external = [levelBinding, "@node-rs/crc32"];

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

const banner = `const folderIn = (library, folder) =>
  require("node:path").join(require("node:url").fileURLToPath(new URL("libraries", import.meta.url)), library, folder);`;

/** CommonJS has no `import.meta`. */
const chunkBanner = `"use strict";
const importMeta = {
  get url() { return require("node:url").pathToFileURL(__filename).href; },
  resolve: (name) => require("node:url").pathToFileURL(require.resolve(name)).href,
};`;

/** ES modules have no `require`. Some libraries import `createRequire` themselves. */
const programBanner = `import { createRequire as requireFor } from "node:module";
const require = requireFor(import.meta.url);`;

const [entry, folder = "dist/bin/folio"] = process.argv.slice(2);
const main = entry ?? "src/tools/cli/main.ts";
/** The ES modules that Node starts: the command line, and the thread of an embedded node. */
const programs = { main, ...(entry === undefined && { "node-thread": "src/server/node/embedded/node-thread.ts" }) };
const outdir = join(root, folder);
/** Source maps are separate files, which an ordinary start never reads. Tests' builds get none, to save time. */
const sourceMaps = entry === undefined ? { sourcemap: "external", sourcesContent: false } : {};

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

const mapComment = (url) => `//# sourceMappingURL=${url}\n`;

/**
 * Turns a chunk into CommonJS, because a node or a command that loads ES modules takes about a fifth longer to start.
 * The replacements must not add or remove lines, or the source map would be wrong.
 */
async function toCommonJs(text, inputMap, inputs) {
  // Exports must be getters, because some are assigned after the chunk has loaded. We put them on a prototype, where V8
  // can inline them. It doesn't inline the getters that esbuild would generate.
  const getter = (_, local, name = local) => `get ${name}() { return ${local}; }`;
  const exported = (_, list) =>
    `\nmodule.exports = Object.create(${list.replace(/([\w$]+)(?: as ([\w$]+))?/g, getter)});`;
  const source = text
    .replace(/\nexport (\{[^}]*\});(?=\n$|\n\/\*!)/, exported)
    .replace(/^export default (?=require_\w+\(\);$)/m, "module.exports = ")
    // Keep the comments that name the source files, for reading stack traces.
    .replace(/^\/\/ (.+)$/gm, (comment, path) => (Object.hasOwn(inputs, path) ? `//! ${path}` : comment));
  const define = { "import.meta": "importMeta" };
  // esbuild follows an inline map, so that the new one leads to the TypeScript too.
  const inline = inputMap ? mapComment(`data:application/json;base64,${Buffer.from(inputMap).toString("base64")}`) : "";
  const options = { format: "cjs", target, define, banner: chunkBanner, ...sourceMaps };
  const { code, map } = await transform(source + inline, options);
  // Escape the non-ASCII characters that esbuild leaves in comments and regular expressions, because V8 stores a pure
  // ASCII source in half the memory.
  const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return { code: code.replace(/[\u0080-\uffff]/g, escaped), map };
}

/**
 * Finishes one of the `programs`. It stays an ES module, because it uses top-level `await`. Its imports of chunks
 * become `require` calls, because `import` can't see the exports that `toCommonJs` defines.
 */
function toProgram(text, inputMap) {
  const required = (_, list = "{}", path) => `const ${list.replaceAll(" as ", ": ")} = require(${path});`;
  const code = text
    .replace(/^import (?:(\{[^}]*\}) from )?("\.\/[^"]+\.cjs");$/gm, required)
    .replace(/^(#!.*\n)?/, `$1${programBanner}\n`);
  if (!inputMap) return { code };
  // Each semicolon skips one line of the banner.
  const skipped = ";".repeat(programBanner.split("\n").length);
  const map = JSON.parse(inputMap);
  return { code, map: JSON.stringify({ ...map, mappings: skipped + map.mappings }) };
}

function write(name, { code, map }) {
  const comment = map ? mapComment(`${name}.map`) : "";
  writeFileSync(join(outdir, name), code + comment, { mode: name === "main.js" ? 0o777 : 0o666 });
  if (map) writeFileSync(join(outdir, `${name}.map`), map);
}

// Chunk names contain a content hash, so stale chunks would pile up.
rmSync(outdir, { recursive: true, force: true });
mkdirSync(outdir, { recursive: true });
// esbuild can only split ES modules.
const { metafile, outputFiles } = await build({
  absWorkingDir: root,
  entryPoints: programs,
  external,
  plugins: [folders, pinnedLevel],
  banner: { js: banner },
  bundle: true,
  splitting: true,
  format: "esm",
  platform: "node",
  target,
  supported: { "dynamic-import": false },
  // Without keepNames, esbuild only renames functions and classes whose names clash, by appending a digit. With it,
  // every new closure would get its `name` redefined, which makes a REST draw a tenth more expensive. Folio's error
  // classes set their names explicitly, so they aren't affected.
  keepNames: false,
  logLevel: "warning",
  outdir,
  outExtension: { ".js": ".cjs" },
  metafile: true,
  write: false,
  ...sourceMaps,
});
const scripts = outputFiles.filter(({ path }) => path.endsWith(".cjs"));
await Promise.all(
  scripts.map(async ({ path, text }) => {
    const name = basename(path, ".cjs");
    const map = outputFiles.find((file) => file.path === `${path}.map`)?.text;
    if (Object.hasOwn(programs, name)) write(`${name}.js`, toProgram(text, map));
    else write(`${name}.cjs`, await toCommonJs(text, map, metafile.inputs));
  }),
);
writeFileSync(join(outdir, "LICENSES.txt"), collectLicences(Object.keys(metafile.inputs)));
