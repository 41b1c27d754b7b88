import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import t from "tap";
import { commandOfVersion, hasCommit, LAST_RELEASE } from "../cluster/harness/earlier-version.js";
import {
  ADMIN_KEY,
  DEFAULT_CREATION,
  defineSequences,
  inProcessCluster,
  realCluster,
} from "../cluster/harness/real-cluster.js";
import { fetch } from "../cluster/harness/wait.js";
import { commandBlocksOf, root } from "../docs/page.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { DOTNET_BUILD, DOTNET_ENV, writeDotnetProject } from "./dotnet.js";
import { outputOf, succeeds } from "./language.js";

// Not part of `npm test`: installing the generators takes a minute. They need Node 22 or later.
const TOOLS =
  "node@24.21.0 orval@8.48.0 @hey-api/openapi-ts@0.99.0 nswag@14.7.1 typescript@5.9.3 @types/node@20.19.43 tsx@4";
const SHOP = { ...DEFAULT_CREATION, ORDERS_ENABLED: "true" };
const KEY = "generated-client";
const RELEASE = LAST_RELEASE.commit;
const mustHaveAll = process.env["FOLIO_TEST_ALL"] === "1";

const GENERATORS = {
  orval: {
    generate: "orval --input openapi.json --output orval/api.ts --client fetch",
    types: "orval/api",
    program: (base: string) => `
      import { drawNumber } from "./orval/api.js";
      const { fetch } = globalThis;
      globalThis.fetch = (path, request) => fetch("${base}" + path, request);
      const response = await drawNumber({ prefix: "ORVAL", document_ref: "a" }, { headers: { "X-API-Key": "${KEY}" } });
      console.log(response.status === 200 ? response.data.full_number : response.data.detail);`,
    output: "ORVAL000001",
  },
  "hey-api": {
    generate: "openapi-ts --input ./openapi.json --output hey-api",
    types: "hey-api/types.gen",
    // This generator sends its key in every header that the OpenAPI document declares.
    program: (base: string) => `
      import { drawNumber } from "./hey-api/index.js";
      const { data, error, request } = await drawNumber({ baseUrl: "${base}", auth: "${KEY}", body: { prefix: "HEY", document_ref: "a" } });
      console.log(data?.full_number ?? error?.detail, request?.headers.get("x-api-key"), request?.headers.get("authorization"));`,
    output: `HEY000001 ${KEY} Bearer ${KEY}`,
  },
};

const INVOICE_LIFE = `defined 5000000000 to 9007199254740991
drew 5000000000, status 5000000000
has a last draw: False, then True
found document a
confirmed 5000000000
void N-5000000000
reserved 5000000001 and a ticket
gap 5000000000: misprinted, on a page of 1
gap 5000000001: abandoned, on a page of 1
has a backup: False
409 CONFLICT
exported a record of NET
backed up: True
ordered INV000001 and INV000002: 23.8 EUR
delivered, and credited by INV000003
`;

t.test("clients generated from a node without API keys work against a node that requires them", async (t) => {
  const folder = temporaryFolder(t);
  const env = { ...DOTNET_ENV, PATH: [join(folder, "node_modules/.bin"), process.env["PATH"]].join(delimiter) };
  const shell = (line: string, cwd = folder) => outputOf({ program: "sh", parameters: ["-c", line], cwd, env });
  const compile = (files: string) =>
    shell(`tsc --noEmit --strict --skipLibCheck --target es2022 --module preserve ${files}`);
  await writeFile(
    join(folder, "package.json"),
    '{ "type": "module", "allowScripts": { "node": true, "esbuild": true } }',
  );
  await shell(`npm install --prefer-offline --no-audit ${TOOLS}`);
  const open = await inProcessCluster(t, { nodes: 1, env: SHOP });
  const guarded = await inProcessCluster(t, { nodes: 1, env: { ...SHOP, API_KEYS: KEY } });
  await defineSequences(guarded, "ORVAL", "HEY", "INV");
  await saveDocument(open.rest(1), folder);

  for (const [name, { generate, program, output }] of Object.entries(GENERATORS)) {
    await shell(generate);
    await writeFile(join(folder, `${name}.ts`), program(guarded.rest(1)));
    t.equal(await shell(`tsx ${name}.ts`), `${output}\n`, name);
  }
  t.equal(await compile("*.ts"), "", "the programs compile");

  const lacksRelease = !mustHaveAll && !hasCommit(RELEASE) && "needs the repository's history";
  await t.test(
    "code written for the last release's client compiles with a new one",
    { skip: lacksRelease },
    async (t) => {
      const released = await realCluster(t, { nodes: 1, command: () => commandOfVersion(RELEASE) });
      const cwd = join(folder, "released");
      await saveDocument(released.rest(1), cwd);
      for (const [name, { generate, types }] of Object.entries(GENERATORS)) {
        await shell(generate, cwd);
        const uses = usesOfExports(await readFile(join(cwd, `${types}.ts`), "utf8"));
        t.ok(uses.length > 400, `${name} has ${uses.length} exports`);
        const header = `import * as Old from "./${types}.js"; import * as New from "../${types}.js";`;
        await writeFile(join(cwd, `${name}.ts`), [header, FITS, ...uses].join("\n"));
      }
      t.equal(await compile("released/*.ts"), "");
    },
  );

  const lacksDotnet = !mustHaveAll && !succeeds("command -v dotnet") && "needs .NET 10";
  await t.test("NSwag's C# client takes an invoice through its life", { skip: lacksDotnet }, async (t) => {
    const cwd = join(folder, "csharp");
    await saveDocument(open.rest(1), cwd, "?generator=nswag");
    const generate = commandBlocksOf("docs/any-language.md")
      .flat()
      .find(({ line }) => line.startsWith("npx nswag "));
    if (generate === undefined) throw new Error("the manual has no NSwag command");
    await shell(generate.line, cwd);
    await cp(join(root, "test/clients/programs/InvoiceLife.cs"), join(cwd, "Program.cs"));
    await writeDotnetProject(cwd);
    await shell(DOTNET_BUILD, cwd);
    t.equal(await shell(`dotnet out/program.dll ${guarded.rest(1)} ${ADMIN_KEY}`, cwd), INVOICE_LIFE);
  });
});

async function saveDocument(base: string, folder: string, query = ""): Promise<void> {
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, "openapi.json"), await (await fetch(`${base}/openapi.json${query}`)).text());
}

/** Whether a value of one type can be used as the other, and whether a type still passes as a plain record. */
const FITS = `type Fits<From, To> = [From] extends [To] ? true : false;
  type StaysRecord<Before, After> = Fits<Before, Record<string, unknown>> extends true ? Fits<After, Record<string, unknown>> : true;`;

/**
 * The types that include a 400 or 500 of a route under /sequence. They gained a second format after 0.24.0, with an
 * upgrade step in the changelog. Delete this once that release is no longer the last.
 */
const CHANGED_ERRORS = /^(?:get|post)Sites\w+Response(?:400|500|Error)?$|^(?:Get|Post)Sites\w+Errors?$/;

/**
 * Returns one line of TypeScript for each export of an old client, which only compiles if the new client can replace
 * it: old requests must fit the new types, and new responses the old ones.
 */
function usesOfExports(source: string): readonly string[] {
  return [...source.matchAll(/^export (type|interface|const) (\w+)/gm)].flatMap(([, kind, name = ""]) => {
    if (CHANGED_ERRORS.test(name)) return [];
    if (kind === "const") return `New.${name};`;
    const types = [`Old.${name}`, `New.${name}`];
    const isResponse = /\d{3}|Response|Error|Problem/.test(name);
    return `true satisfies Fits<${isResponse ? [...types].reverse() : types}> & StaysRecord<${types}>;`;
  });
}
