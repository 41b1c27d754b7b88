import { existsSync, readFileSync, rmSync, statSync, utimesSync } from "node:fs";
import t from "tap";
import { smallCheckout } from "./small-checkout.js";

const source = (value: number) => `export const value: number = ${value}; // a comment\n`;

t.test("only changed sources are compiled, and no stale module is left", async (t) => {
  const { pathOf, write, node } = smallCheckout(t, { "src/a.ts": source(1), "test/b.ts": source(2) });
  const prepare = () => node("scripts/prepare.mjs", "--modules");
  const compiled = () => readFileSync(pathOf("dist/src/a.js"), "utf8");
  t.has(prepare(), { status: 0, stderr: "prepare: compiling 2 files\n" });
  t.has(prepare(), { status: 0, stderr: "" });

  const { atime, mtime } = statSync(pathOf("src/a.ts"));
  write("src/a.ts", source(3));
  utimesSync(pathOf("src/a.ts"), atime, mtime);
  t.equal(prepare().stderr, "prepare: compiling src/a.ts\n");
  t.match(compiled(), "value = 3", "an edit is found although the size and time are the same");

  rmSync(pathOf("test/b.ts"));
  prepare();
  t.notOk(existsSync(pathOf("dist/test/b.js")), "a deleted source loses its module");
  write("test/b.ts", source(2));
  t.equal(prepare().stderr, "prepare: compiling test/b.ts\n", "it is compiled again when it returns");

  write("src/a.ts", `${source(4)} const (`);
  t.match(prepare(), { status: 1, stderr: /src\/a\.ts.*error/ });
  write("src/a.ts", source(3));
  prepare();
  t.match(compiled(), "value = 3", "undoing an edit that didn't compile restores the module");

  write("dist/src/a.js", "export const value = 5;");
  prepare();
  t.match(compiled(), "value = 3", "a module that another compiler run wrote is replaced");

  const config = JSON.parse(readFileSync(pathOf("tsconfig.json"), "utf8"));
  config.compilerOptions.removeComments = true;
  write("tsconfig.json", JSON.stringify(config));
  t.equal(prepare().stderr, "prepare: compiling 2 files\n");
  t.notMatch(compiled(), "a comment", "new compiler options apply to unchanged sources");
});

t.test("a bundle is rebuilt after an edit that an earlier run skipped, or that came during its build", async (t) => {
  // A fake bundler that copies src/a.ts. If the file "edit" exists, it first replaces the source with it, as if a
  // developer had saved a change during the build.
  const bundler = `import fs from "node:fs";
    if (fs.existsSync("edit")) fs.renameSync("edit", "src/a.ts");
    fs.cpSync("src/a.ts", "dist/bin/console/console.js");`;
  const { pathOf, write, node } = smallCheckout(t, { "src/a.ts": source(1), "scripts/console.mjs": bundler });
  const bundleAfter = (target: string) => {
    t.has(node("scripts/prepare.mjs", target), { status: 0 });
    return readFileSync(pathOf("dist/bin/console/console.js"), "utf8");
  };
  t.equal(bundleAfter("--console"), source(1));
  write("src/a.ts", source(2));
  t.equal(bundleAfter("--modules"), source(1));
  write("edit", source(3));
  t.equal(bundleAfter("--console"), source(3));
  write("src/a.ts", source(2));
  t.equal(bundleAfter("--console"), source(2));
});
