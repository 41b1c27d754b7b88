import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { startNode } from "../../src/node/embedded/start-node.js";
import { root } from "../docs/page.js";
import type { OwnProject } from "./own-project.js";

/** Not pinned, because users' tools aren't either. esbuild comes with the guide's tsx. */
export const TOOLS = "typescript@latest typescript-5@npm:typescript@5.9 vite@latest";

/** A program that compiles only if the package's types are known. */
const typed = `import { FolioClient, FolioError, type DrawnNumber } from "folio-numbers";
const folio = new FolioClient({ addresses: ["127.0.0.1:9090"] });
export const drawn: Promise<DrawnNumber> = folio.next("INV");
// @ts-expect-error a prefix is a text
folio.next(1);
export const code: "NOT_EXECUTED" | "OTHER" = new FolioError("NOT_EXECUTED", "").code === "NOT_EXECUTED" ? "NOT_EXECUTED" : "OTHER";
`;

/** Checks that the manual's programs compile without `skipLibCheck`. @param modules where TOOLS are installed */
export async function compiles(t: Test, own: OwnProject, modules: string): Promise<void> {
  await writeFile(join(own.folder, "typed.mts"), typed);
  const strict = "--noEmit --strict --module nodenext --target es2023 --lib es2023 --skipDefaultLibCheck";
  const types = `--types node --typeRoots "${join(root, "node_modules/@types")}"`;
  const compile = (name: string, rest: string) => own.output(`node "${join(modules, name, "bin/tsc")}" ${rest}`);
  for (const name of ["typescript-5", "typescript"]) t.equal(await compile(name, `${strict} ${types} *.mts`), "", name);
  const bare = "--noEmit --strict --module nodenext --target es2023 first.mts typed.mts";
  t.equal(await compile("typescript", bare), "", "the client needs no types of Node in the project");
}

const PROGRAMS = {
  client: `import { FolioClient } from "folio-numbers";
    const folio = new FolioClient({ addresses: [process.argv[2]] });
    folio.next("INV").then(({ fullNumber }) => console.log(fullNumber)).finally(() => folio.close());`,
  node: `import { startNode } from "folio-numbers/node";
    startNode({ dataDir: process.cwd() + "/bundled" }).then((folio) => folio.next("INV")).then(({ fullNumber }) => console.log(fullNumber));`,
  testing: `import { TestFolio } from "folio-numbers/testing";
    new TestFolio().next("INV").then(({ fullNumber }) => console.log(fullNumber));`,
};

/** Checks that each entry point of the package works inside a bundle, or gives advice that makes it work. */
export async function bundles(t: Test, own: OwnProject, modules: string): Promise<void> {
  const { grpc } = (await freePorts(1, "127.0.0.1"))(1);
  const server = await startNode({ dataDir: join(own.folder, "server"), settings: { GRPC_PORT: grpc } });
  t.teardown(() => server.close());
  const names = Object.keys(PROGRAMS);
  for (const [name, source] of Object.entries(PROGRAMS)) await writeFile(join(own.folder, `${name}.mjs`), source);
  const input = names.map((name) => `${name}.mjs`);
  const vite = { ssr: { noExternal: true }, build: { ssr: true, outDir: "out", rollupOptions: { input } } };
  await writeFile(join(own.folder, "vite.config.mjs"), `export default ${JSON.stringify(vite)};`);
  const outcomes = async (build: string, extension: string) => {
    await own.output(`rm -rf out && ${build}`);
    const found: Record<string, string> = {};
    for (const name of names) {
      const output = await own.output(`node out/${name}.${extension} 127.0.0.1:${grpc} || true`);
      const isAdvice = /^\w*Error: .*keep folio-numbers external/m.test(output);
      found[name] = isAdvice ? "advice" : output.replace(/^INV\d{6}\n$/, "draws");
    }
    return found;
  };
  const esbuild = (options: string, extension: string) => {
    const target = `--platform=node --outdir=out --out-extension:.js=.${extension}`;
    return outcomes(`node_modules/.bin/esbuild ${input.join(" ")} --bundle ${target} ${options}`, extension);
  };
  const bundled = { client: "draws", node: "advice", testing: "draws" };
  t.same(await esbuild("--format=cjs", "cjs"), bundled, "esbuild, CommonJS");
  t.same(
    await esbuild("--format=esm", "mjs"),
    { client: "advice", node: "advice", testing: "advice" },
    "esbuild, ES module",
  );
  t.same(await outcomes(`"${join(modules, ".bin/vite")}" build`, "mjs"), bundled, "Vite");
  t.same(await esbuild("--format=cjs --external:folio-numbers", "cjs"), { ...bundled, node: "draws" }, "external");
}
