import { existsSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";

// Most tests only import compiled modules. The bundles in dist/bin and dist/package take many times longer to build, so they are left
// out if no module that the tests import could reach them. The patterns also match in comments and strings, which only costs a build.

export type Bundles = "none" | "console" | "all";

const IMPORT = /\b(?:from|import)\s*\(?\s*["']([^"'\n]+)["']/g;
/** Names that package.json maps to a bundle, and the parts of Node that load or start other code. */
const OPAQUE_IMPORT = /^(?:#|\/|file:|folio-numbers|(?:node:)?(?:child_process|cluster|module|worker_threads)$)/;
/** A path that may lead into dist, a computed import, or a process that tap starts. */
const OPAQUE_CODE = /import\.meta|\bdist\b|\bimport\((?!"[^"]+"\))|\bgetBuiltinModule\b|\.spawn\(/;

// The two uses of `import.meta` whose target is known.
const CONSOLE_FILE = "import.meta.resolve(`#console/";
const MARKDOWN_FILE = /\.md", import\.meta\.url\)/g;
/** This module only loads a file from the source. */
const FROZEN_RULES = /[\\/]recovery[\\/]frozen-rules\.js$/;

/** The bundles that these compiled test files may use: all of them, unless their code shows otherwise. */
export function bundlesNeededBy(files: readonly string[]): Bundles {
  const modules = new Set(files);
  let needed: Bundles = "none";
  for (const path of modules) {
    if (!existsSync(path)) return "all";
    if (FROZEN_RULES.test(path)) continue;
    const code = readFileSync(path, "utf8");
    if (OPAQUE_CODE.test(code.replaceAll(CONSOLE_FILE, "").replace(MARKDOWN_FILE, ""))) return "all";
    if (code.includes(CONSOLE_FILE)) needed = "console";
    for (const [, name = ""] of code.matchAll(IMPORT)) {
      if (OPAQUE_IMPORT.test(name)) return "all";
      if (!/^\.\.?\//.test(name)) continue;
      // Only a compiled module has a source map. Any other file may be part of a bundle.
      const imported = resolve(dirname(path), name);
      if (!existsSync(`${imported}.map`)) return "all";
      modules.add(imported);
    }
  }
  return needed;
}
