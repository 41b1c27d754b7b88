import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { DEFAULT_CREATION, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { Books, TRUNCATE_INVOICES } from "../docs/afterwards/books.js";
import { datesInSequenceZone, skipsStuckInvoices, survivesCrash, timerOf } from "../docs/afterwards/contract.js";
import { ignoresDateStyle, outlivesSilence } from "../docs/afterwards/database-faults.js";
import { blocksOf, exampleOf, root } from "../docs/page.js";
import { environmentOf, pgBouncer, withoutPgBouncer, withoutPostgres } from "../support/postgres.js";
import { outputOf } from "./language.js";

// Not part of `npm test`, because Prisma is a large download.
const PACKAGES = "prisma@7.10.1 @prisma/client@7.10.1 @prisma/adapter-pg@7.10.1 @types/node@20.19.43";

const skip = withoutPostgres() || withoutPgBouncer();

t.test("the example for Prisma survives crashes, stuck invoices and faults of its database", { skip }, async (t) => {
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION }));
  const cwd = books.folder;
  const env = {
    CHECKPOINT_DISABLE: "1",
    // Only migrations need this engine. Naming a program keeps Prisma from downloading it.
    PRISMA_SCHEMA_ENGINE_BINARY: "/bin/false",
    TSC: join(root, "node_modules/@typescript/native/bin/tsc"),
  };
  const shell = (line: string) => outputOf({ program: "sh", parameters: ["-c", line], cwd, env });
  const source = exampleOf("prisma/number-afterwards.mts").replace(/127\.0\.0\.1:909\d/g, books.cluster.grpc(1));
  writeFileSync(join(cwd, "example.mts"), source);
  writeFileSync(join(cwd, "schema.prisma"), exampleOf("prisma/schema.prisma"));
  writeFileSync(join(cwd, "package.json"), '{ "type": "module" }');
  writeFileSync(join(cwd, "tsconfig.json"), exampleOf("prisma/tsconfig.json"));
  await shell(`npm install --prefer-offline --no-audit --ignore-scripts ${PACKAGES}`);
  symlinkSync(root, join(cwd, "node_modules/folio-numbers"));
  await shell('node_modules/.bin/prisma generate && node "$TSC"');

  // With an empty URL, pg reads PGHOST and so on.
  const timer = {
    ...timerOf("./example.mjs"),
    cwd,
    env: { ...environmentOf(await pgBouncer(t, books.server)), DATABASE_URL: "" },
  };
  await survivesCrash(t, books, timer);
  await skipsStuckInvoices(t, books, timer);
  await datesInSequenceZone(t, books, timer);
  // PgBouncer would keep its connection, which has the earlier settings.
  const direct = { ...timer, env: { DATABASE_URL: "" } };
  await ignoresDateStyle(t, books, direct);
  await outlivesSilence(t, books, direct);

  await books.db.query(`${TRUNCATE_INVOICES}; ALTER DATABASE postgres SET timezone = 'America/New_York'`);
  await books.db.query(String(/ALTER ROLE .*/.exec(source)).replace("your_role", books.server.user));
  const sale = `import { PrismaPg } from "@prisma/adapter-pg";
    import { PrismaClient } from "./generated/client.js";
    const prisma = new PrismaClient({ adapter: new PrismaPg({}) });
    await prisma.invoice.create({ data: { prefix: "INV", finalAt: new Date(Date.now() - 3_600_000) } });
    await prisma.$disconnect();`;
  await outputOf({ program: process.execPath, parameters: ["--input-type=module", "--eval", sale], cwd });
  const [overdue = ""] = blocksOf("docs/documents.md", "sql");
  t.same((await books.db.query(overdue)).rows, [{ count: "1" }], "with the role in UTC, an overdue invoice is counted");
});
