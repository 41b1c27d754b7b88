import { createHash, randomInt } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import t, { type Test } from "tap";
import {
  clusterEnvironment,
  olderServicesEnvironment,
  ordersEnvironment,
  type PageEnvironment,
  singleNodeEnvironment,
  stockEnvironment,
  typed,
  typist,
} from "./desk.js";
import { difference } from "./likeness.js";
import { type Command, commandBlocksOf, root } from "./page.js";
import { followTutorial, TUTORIAL } from "./tutorial.js";

// Runs every shell command in the documentation against real nodes, unless `ELSEWHERE` names another test that does.

/** A documented command that another test runs. */
interface Elsewhere {
  readonly page: string;
  readonly line: RegExp;
  /** The test that runs it, or takes the same steps. */
  readonly test: string;
  /** A word that must occur in that test. */
  readonly word: string;
}

const STEPS = { test: "test/cluster/operators-steps.slow.test.ts", word: "members(" };
const ELSEWHERE: readonly Elsewhere[] = [
  // These install packages, need the network or take long.
  { page: "", line: /^npm run chaos /, test: "test/bench/chaos.slow.test.ts", word: "chaos" },
  {
    page: "README.md",
    line: /^npm start /,
    test: "test/tools/cli/launcher/command.slow.test.ts",
    word: "folioCluster(",
  },
  { page: "README.md", line: /^npm test /, test: "test/main.ts", word: "npm test" },
  { page: "", line: /^(npm install|folio cluster|npx tsx) /, test: "test/package/installed.ts", word: "install" },
  { page: "docs/any-language.md", line: /^npx nswag /, test: "test/clients/generators.ts", word: "npx nswag " },
  { page: "clients/go/", line: /^go mod /, test: "test/clients/go.ts", word: "GOPATH" },
  { page: "clients/python/", line: /\bvenv\b/, test: "test/clients/python.ts", word: '"pip", "install"' },
  { page: "test/simulation/", line: /^npm run simulate/, test: "test/simulation/mutants.test.ts", word: "README.md" },
  // These form one story across two pages.
  { page: "docs/taking-over.md", line: /\bSHOP\b/, test: "test/docs/year.slow.test.ts", word: "docs/taking-over.md" },
  { page: "docs/audit.md", line: /\bSHOP\b/, test: "test/docs/year.slow.test.ts", word: "docs/audit.md" },
  // This page's output is compared exactly.
  { page: "docs/concepts.md", line: /./, test: "test/docs/year.slow.test.ts", word: "docs/concepts.md" },
  // These never end, or need lsof, which not every system has.
  { page: "docs/api.md", line: /^curl -N /, test: "test/server/api/events/routes.test.ts", word: "text/event-stream" },
  { page: "docs/start.md", line: /^kill /, test: "test/tools/cli/launcher/command.slow.test.ts", word: "SIGKILL" },
  // These need several machines, containers, or failing disks and clocks.
  { page: "", line: /^[A-Z_]+=.* folio node$/, ...STEPS },
  { page: "README.md", line: /^docker compose /, test: "test/docs/contents.test.ts", word: "PageCommands" },
  {
    page: "docs/operations/containers.md",
    line: /^(docker |cluster\/compose.sh |echo )/,
    test: "test/deploy/containers/page.ts",
    word: "page.unused",
  },
  {
    page: "docs/operations/containers.md",
    line: /^(helm|kubectl|for node|folio certs|cluster\/kubernetes\/(show-backup|recover).sh) /,
    test: "test/deploy/kubernetes/page.ts",
    word: "page.unused",
  },
  {
    page: "docs/number-rows.md",
    line: /./,
    test: "test/tools/cli/number-rows/manual.slow.test.ts",
    word: "commandBlocksOf",
  },
  {
    page: "docs/existing-table.md",
    line: /./,
    test: "test/tools/cli/number-rows/manual.slow.test.ts",
    word: "existing.script",
  },
  { page: "docs/operations/production.md", line: /./, test: "test/deploy/machines/page.ts", word: "[...unused]" },
  {
    page: "docs/upgrades.md",
    line: /^(sudo systemctl|docker compose|cluster\/compose.sh|helm|kubectl) /,
    test: "test/released/upgrade/killed.slow.test.ts",
    word: "testKilledClusters",
  },
  { page: "docs/operations.md", line: /^folio members remove /, ...STEPS },
  { page: "docs/reference/cluster.md", line: /^folio members add /, ...STEPS },
  {
    page: "docs/operations.md",
    line: /^folio members resize /,
    test: "test/cluster/auto-rejoin.slow.test.ts",
    word: "resize",
  },
  {
    page: "docs/operations.md",
    line: /^folio repair /,
    test: "test/tools/cli/backup/repair.test.ts",
    word: "--rejoin",
  },
  {
    page: "docs/operations/disasters.md",
    line: /^(?!folio restore folio.backup )/,
    test: "test/deploy/machines/page.ts",
    word: "[...unused]",
  },
  {
    page: "docs/reference/cluster.md",
    line: /^folio clock /,
    test: "test/server/api/cluster/clock.test.ts",
    word: "clock set-back",
  },
  {
    page: "docs/reference/cluster.md",
    line: /refresh-zones /,
    test: "test/server/node/tasks/time-zone-check.slow.test.ts",
    word: "refresh-zones",
  },
  // The first needs a TOKEN_SECRET that all nodes share, and the second needs Docker.
  {
    page: "docs/security.md",
    line: /\/token /,
    test: "test/server/api/auth/token-issuer.test.ts",
    word: "client_credentials",
  },
  { page: "docs/monitoring.md", line: /^docker /, test: "test/deploy/monitoring/compose.test.ts", word: "monitoring" },
];

/** Setup that a page assumes, by page. */
const BEFORE: Readonly<Record<string, string>> = {
  "docs/api.md": `
    FOLIO_API_KEY=admin-demo folio config set INVV --description misspelt
    for prefix in INV INVV SG SG SG SG SG SG SG SG SG PO PO QUO; do curl localhost:8080/api/v1/next/$prefix; done`,
  "docs/audit.md": "for day in 1 2 3; do curl localhost:8080/api/v1/next/INV; done",
  "docs/reference/reports.md": "curl localhost:8080/api/v1/next/INV; folio export INV invoices.ndjson",
  "docs/recipes.md": "curl localhost:8080/api/v1/next/INV",
  "docs/reference/profiles.md": "FOLIO_API_KEY=admin-demo folio config set NFE --description invoices",
  "docs/reference/older-services.md": `echo '{"products":{},"metadata":{}}' > inventory.json`,
  "docs/shop/stock.md": `printf '%s\\n' 'sku,name,stock,price,location,supplier,reorder level' 'LAMP-1,Lamp,10,39.90,Shelf 3,Lux Ltd,5' > products.csv`,
  "docs/tenants.md": `
    printf '%s\\n' Invoice SALE-0001 SALE-0002 > initech.csv
    printf '%s\\n' Company,Invoice hooli,SALE-0001 umbrella,SALE-0001 > all.csv`,
  "docs/taking-over.md": `
    FOLIO_API_KEY=admin-demo folio config set BILL --template '{PREFIX}{YYYY}-{SEQ:4}' --reset-rule yearly
    folio next BILL --document-date 2026-11-20
    printf '%s\\n' Invoice BILL2026-0001 > invoices-2026.csv`,
};
/**
 * Runs before each page on the shared cluster. It removes another page's backup file, and makes the first draw for a
 * document whose retry one page shows.
 */
const BEFORE_ON_CLUSTER = `rm -f folio.backup
  curl localhost:8080/api/v1/next -H 'Content-Type: application/json' -d '{"prefix":"INV","document_ref":"0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10"}'`;
const BEFORE_ON_CLUSTER_PAGE: Readonly<Record<string, string>> = {
  "docs/operations/disasters.md": "FOLIO_API_KEY=admin-demo folio backup folio.backup",
};
/** Decides the order of the pages. Set FOLIO_PAGES_SEED to repeat a failed run. */
const SEED = Number(process.env["FOLIO_PAGES_SEED"] ?? randomInt(2 ** 31));
/** Pages that need their own node. */
const ENVIRONMENTS: Readonly<Record<string, (t: Test, typist: string) => Promise<PageEnvironment>>> = {
  "docs/reference/older-services.md": olderServicesEnvironment,
  "docs/shop/stock.md": stockEnvironment,
  "docs/shop/orders.md": ordersEnvironment,
  // This page makes keys mandatory.
  "docs/security.md": singleNodeEnvironment,
};
/** Commands that need a cluster. */
const OF_CLUSTER = /\bfolio(-numbers)? (members|backup|restore|apply|checkpoints -o)\b|\/cluster\/|\bbuf\b/;

/** Matches a command, ignoring its key and how `folio` is invoked. */
const matches = ({ page, line }: Elsewhere, command: Command): boolean =>
  command.page.startsWith(page) &&
  line.test(command.line.replace(/^FOLIO_API_KEY=\S+ /, "").replace(/^npx folio-numbers /, "folio "));

/** The repository's Markdown pages, without dependencies and build output. */
function pages(): readonly string[] {
  const folders = ["docs", "src", "cluster", "clients", "bench", "test", "proto"];
  const inFolders = folders.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((name) => join(folder, name)),
  );
  const names = [...readdirSync(root), ...inFolders].filter((name) => name.endsWith(".md"));
  return names.map((name) => name.split(sep).join("/")).sort();
}

const blocks = pages()
  .filter((page) => page !== TUTORIAL)
  .flatMap(commandBlocksOf);
/** Whether this file runs the command itself. */
const runsHere = (command: Command): boolean => !ELSEWHERE.some((each) => matches(each, command));

t.test("documented commands that rely on a separate test still match the commands in that test", async (t) => {
  for (const each of ELSEWHERE) {
    t.ok(
      blocks.flat().some((command) => matches(each, command)),
      `${each.page} shows ${each.line}`,
    );
    t.match(readFileSync(join(root, each.test), "utf8"), each.word, each.test);
  }
});

/** Runs a page's commands, and compares their output with what the page shows. */
async function follow(t: Test, desk: PageEnvironment, commands: readonly Command[], before = ""): Promise<void> {
  const outcomes = await typed(desk, commands, desk.own(before));
  commands.forEach(({ page, line, shown }, place) => {
    const { code = Number.NaN, output = "" } = outcomes[place] ?? {};
    const isRefusal = shown.includes("urn:folio:problem:");
    t.equal(code === 0, !isRefusal, `${page}: ${line}`, { code, output });
    t.equal(difference(shown, output), undefined, `the output matches ${page}: ${line}`, { output });
  });
}

const isOfCluster = (block: readonly Command[]): boolean => block.some(({ line }) => OF_CLUSTER.test(line));

/** Shuffles the pages, keeping each page's commands in order. */
function inOrderOf(seed: number, all: readonly (readonly Command[])[]): readonly (readonly Command[])[] {
  const rank = ([command]: readonly Command[]) => createHash("sha256").update(`${seed} ${command?.page}`).digest("hex");
  return all.toSorted((one, other) => rank(one).localeCompare(rank(other)));
}

t.test("the commands on each docs page work regardless of which other pages were run first", async (t) => {
  // `typist` starts the process that runs `folio` for all pages, and returns its folder.
  const folder = await typist(t);
  t.comment(`the order of FOLIO_PAGES_SEED=${SEED}`);
  const here = inOrderOf(SEED, blocks).map((block) => block.filter(runsHere));
  const shared = await singleNodeEnvironment(t, folder);
  const onPages = async (
    shown: readonly Command[],
    follows: (page: string, commands: readonly Command[]) => unknown,
  ) => {
    for (const page of new Set(shown.map((command) => command.page))) {
      await follows(
        page,
        shown.filter((command) => command.page === page),
      );
    }
  };
  const onCluster = async () => {
    const desk = await clusterEnvironment(t, folder);
    await onPages(here.filter(isOfCluster).flat(), (page, commands) =>
      follow(t, desk, commands, `${BEFORE_ON_CLUSTER}\n${BEFORE_ON_CLUSTER_PAGE[page] ?? ""}`),
    );
    await followTutorial(t, desk);
  };
  const onSingleNodes = onPages(here.filter((block) => !isOfCluster(block)).flat(), async (page, commands) => {
    await follow(t, (await ENVIRONMENTS[page]?.(t, folder)) ?? shared, commands, BEFORE[page]);
  });
  await Promise.all([onCluster(), onSingleNodes]);
});
