import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { startNode } from "../../src/server/node/embedded/start-node.js";
import { fetch, until } from "../cluster/harness/wait.js";
import { blocksOf, root } from "../docs/page.js";
import type { OwnProject } from "./own-project.js";

/**
 * The build tools to test with. They aren't pinned, because users' tools aren't either. esbuild isn't listed, because
 * the guide installs tsx, which depends on it.
 */
export const TOOLS =
  "typescript@latest typescript-5@npm:typescript@5.9 vite@latest jest@30 jest-environment-jsdom@30 publint @arethetypeswrong/cli";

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
  t.equal(await compile("typescript", bare), "", "the client compiles without @types/node");
  await writeFile(join(own.folder, "common.ts"), everyEntry);
  for (const [module, resolution] of [
    ["commonjs", "node10"],
    ["node16", "node16"],
    ["esnext", "bundler"],
  ]) {
    const options = `--noEmit --strict --skipLibCheck --target es2022 --module ${module} --moduleResolution ${resolution}`;
    t.equal(await compile("typescript-5", `${options} common.ts`), "", String(resolution));
  }
}

const everyEntry = `import { FolioClient } from "folio-numbers";
import { FolioClient as FetchClient } from "folio-numbers/fetch";
import { startNode } from "folio-numbers/node";
import { TestFolio } from "folio-numbers/testing";
export async function draw(): Promise<string> {
  const all = [new FolioClient({ addresses: [] }), new FetchClient({ addresses: [] }), await startNode({ dataDir: "" })];
  // @ts-expect-error a prefix is a string
  for (const folio of [...all, new TestFolio()]) await folio.next(1);
  return (await new TestFolio().next("INV")).fullNumber;
}
`;

/** Checks the tarball with the linters that package authors use. */
export async function lints(t: Test, own: OwnProject, modules: string, tarball: string): Promise<void> {
  t.match(await own.output(`"${join(modules, ".bin/publint")}" run --strict --level warning "${tarball}"`), "All good");
  t.match(await own.output(`"${join(modules, ".bin/attw")}" --no-definitely-typed "${tarball}"`), "No problems found");
}

const inJest = `const { FolioClient, FolioError } = require("folio-numbers");
const { FolioClient: FetchClient } = require("folio-numbers/fetch");
const { startNode } = require("folio-numbers/node");
const { TestFolio } = require("folio-numbers/testing");

test("TestFolio draws under fake timers", async () => {
  jest.useFakeTimers();
  const folio = new TestFolio();
  expect((await folio.next("INV")).fullNumber).toBe("INV000001");
  await expect(folio.status("NONE")).rejects.toBeInstanceOf(FolioError);
  jest.useRealTimers();
});

test("both clients skip an unreachable address and draw from an embedded node", async () => {
  const { PORT, GRPC_PORT } = process.env;
  const node = await startNode({ dataDir: __dirname + "/jest-data", settings: { PORT, GRPC_PORT } });
  await node.updateConfig("INV", {});
  for (const [Client, port] of [[FolioClient, GRPC_PORT], [FetchClient, PORT]]) {
    const folio = new Client({ addresses: ["127.0.0.1:" + process.env.CLOSED_PORT, "127.0.0.1:" + port] });
    for (const documentRef of ["a", "b"]) await folio.next("INV", { documentRef });
    folio.close();
  }
  expect((await node.next("INV")).counter).toBe(3);
  await node.close();
}, 60000);
`;

const inJsdom = `/** @jest-environment jsdom */
const { TestFolio } = require("folio-numbers/testing");

test("TestFolio draws in jsdom", async () => {
  const folio = new TestFolio();
  await folio.next("INV", { documentRef: "Räder" });
  expect((await folio.find("INV", "Räder")).fullNumbers).toEqual(["INV000001"]);
});
`;

const bothForms = `import { createRequire } from "node:module";
const require = createRequire(import.meta.url);
const load = async (name) => [await import(name), require(name)];
const classes = [...(await load("folio-numbers")), ...(await load("folio-numbers/fetch"))].map((entry) => entry.FolioError);
const errors = await Promise.all((await load("folio-numbers/testing")).map(({ TestFolio }) => new TestFolio().next("").catch((error) => error)));
console.log(classes.every((Class) => errors.every((error) => error instanceof Class) && !(new Error() instanceof Class)));
`;

/** Checks that CommonJS programs can use every entry point. */
export async function requires(t: Test, own: OwnProject, modules: string): Promise<void> {
  const ports = await freePorts(2, "127.0.0.1");
  await writeFile(join(own.folder, "common.test.js"), inJest);
  await writeFile(join(own.folder, "jsdom.test.js"), inJsdom);
  const env = `PORT=${ports(1).rest} GRPC_PORT=${ports(1).grpc} CLOSED_PORT=${ports(2).rest}`;
  t.match(
    await own.output(`${env} "${join(modules, ".bin/jest")}" common.test.js jsdom.test.js`),
    "3 passed, 3 total",
    "the package works in Jest",
  );
  await writeFile(join(own.folder, "both.mjs"), bothForms);
  t.equal(await own.output("node both.mjs"), "true\n", "instanceof works between import and require");
}

const PROGRAMS = {
  client: `import { FolioClient } from "folio-numbers";
    const folio = new FolioClient({ addresses: [process.argv[2]] });
    folio.next("INV").then(({ fullNumber }) => console.log(fullNumber)).finally(() => folio.close());`,
  fetch: `import { FolioClient } from "folio-numbers/fetch";
    new FolioClient({ addresses: [process.argv[3]] }).next("INV").then(({ fullNumber }) => console.log(fullNumber));`,
  node: `import { startNode } from "folio-numbers/node";
    startNode({ dataDir: process.cwd() + "/bundled" }).then((folio) => folio.updateConfig("INV", {}).then(() => folio.next("INV"))).then(({ fullNumber }) => console.log(fullNumber));`,
  testing: `import { TestFolio } from "folio-numbers/testing";
    new TestFolio().next("INV").then(({ fullNumber }) => console.log(fullNumber));`,
};

/** Checks that each entry point of the package works inside a bundle, or gives advice that makes it work. */
export async function bundles(t: Test, own: OwnProject, modules: string): Promise<void> {
  const { grpc, rest } = (await freePorts(1, "127.0.0.1"))(1);
  const server = await startNode({ dataDir: join(own.folder, "server"), settings: { GRPC_PORT: grpc, PORT: rest } });
  t.teardown(() => server.close());
  await server.updateConfig("INV", {});
  const names = Object.keys(PROGRAMS);
  for (const [name, source] of Object.entries(PROGRAMS)) await writeFile(join(own.folder, `${name}.mjs`), source);
  const input = names.map((name) => `${name}.mjs`);
  const vite = { ssr: { noExternal: true }, build: { ssr: true, outDir: "out", rollupOptions: { input } } };
  await writeFile(join(own.folder, "vite.config.mjs"), `export default ${JSON.stringify(vite)};`);
  const outcomes = async (build: string, extension: string) => {
    await own.output(`rm -rf out && ${build}`);
    const found: Record<string, string> = {};
    for (const name of names) {
      const output = await own.output(`node out/${name}.${extension} 127.0.0.1:${grpc} 127.0.0.1:${rest} || true`);
      const isAdvice = /^\w*Error: .*mark folio-numbers as external/m.test(output);
      found[name] = isAdvice ? "advice" : output.replace(/^INV\d{6}\n$/, "draws");
    }
    return found;
  };
  const esbuild = (options: string, extension: string) => {
    const target = `--platform=node --outdir=out --out-extension:.js=.${extension}`;
    return outcomes(`node_modules/.bin/esbuild ${input.join(" ")} --bundle ${target} ${options}`, extension);
  };
  const bundled = { client: "draws", fetch: "draws", node: "advice", testing: "draws" };
  t.same(await esbuild("--format=cjs", "cjs"), bundled, "esbuild bundles the package as CommonJS");
  t.same(await esbuild("--format=esm", "mjs"), bundled, "esbuild bundles the package as an ES module");
  t.same(await outcomes(`"${join(modules, ".bin/vite")}" build`, "mjs"), bundled, "Vite bundles the package");
  t.same(
    await esbuild("--format=cjs --external:folio-numbers", "cjs"),
    { ...bundled, node: "draws" },
    "an embedded node works if the package is marked as external",
  );
}

/** Follows the manual's recipes for Next.js: a standalone build, the edge runtime, and edits under `next dev`. */
export async function runsInNext(t: Test, own: OwnProject): Promise<void> {
  await own.output("npm install --silent --no-audit next@16 react react-dom");
  const files = blocksOf("docs/frameworks.md", "js").map(
    (block) => [/^\/\/ (\S+)/.exec(block)?.[1] ?? "", block] as const,
  );
  for (const [name, block] of files) {
    await mkdir(join(own.folder, name, ".."), { recursive: true });
    await writeFile(join(own.folder, name), block);
  }
  const ports = await freePorts(3, "127.0.0.1");
  const server = await startNode({ dataDir: join(own.folder, "server"), settings: { PORT: ports(1).rest } });
  t.teardown(() => server.close());
  await server.updateConfig("INV", {});
  const sequences = join(own.folder, "sequences.yaml");
  await writeFile(sequences, 'sequences:\n  INV: { format_template: "INV{SEQ:6}" }\n');
  const variables = `FOLIO_SEQUENCES_FILE="${sequences}" FOLIO_URLS=http://127.0.0.1:${ports(1).rest}`;
  const env = `env NEXT_TELEMETRY_DISABLED=1 HOSTNAME=127.0.0.1 ${variables}`;
  const draw = async (port: number, route: string, id: string) => {
    const response = await fetch(`http://127.0.0.1:${port}/api/${route}`, {
      method: "POST",
      body: JSON.stringify({ id }),
    });
    return response.text();
  };

  await own.output(`${env} npx next build`);
  // Moved away, so that it can't use the project's node_modules.
  await own.output("mv .next/standalone ../next-standalone");
  const [built, dev] = [ports(2).rest, ports(3).rest];
  await own.started(t, `${env} FOLIO_DATA="$PWD/built" PORT=${built} node ../next-standalone/server.js`, /Ready/);
  t.equal(await draw(built, "invoices", "a"), '{"number":"INV000001"}', "an embedded node works in a standalone build");
  t.equal(await draw(built, "edge", "a"), '{"number":"INV000001"}', "the fetch client works in the edge runtime");

  await own.started(t, `${env} FOLIO_DATA="$PWD/dev" npx next dev --hostname 127.0.0.1 --port ${dev}`, /Ready/);
  t.equal(await draw(dev, "invoices", "a"), '{"number":"INV000001"}');
  await own.output(
    `echo "console.log('edited');" >> lib/folio.js && sed -i 's/{ number:/{ edited:/' app/api/invoices/route.js`,
  );
  await until(async () => (await draw(dev, "invoices", "b")) === '{"edited":"INV000002"}');
  t.pass("the embedded node survives a hot reload");
}
