import { join } from "node:path";
import { root } from "../../docs/page.js";
import { outputOf } from "../language.js";
import { editMigration, type Framework, recipeIn, writeFiles } from "./framework.js";

const PACKAGES = ["typeorm@1.1.4", "pg@8.23.1", "@types/node@20.19.43"];

const { blocks, issue, copy } = recipeIn("ts");
const [ADDITIONS = "", BACKFILL = "", GUARD = ""] = blocks;
const [GUARD_UP, GUARD_DOWN] = GUARD.split("\n");

const COMPILER_OPTIONS = {
  strict: true,
  experimentalDecorators: true,
  useDefineForClassFields: false,
  skipLibCheck: true,
  module: "nodenext",
  target: "es2023",
  types: ["node"],
};

const ENTITY = `import { Column, CreateDateColumn, DataSource, Entity, Generated, Index, PrimaryGeneratedColumn,
  UpdateDateColumn } from "typeorm";

@Entity("sales")
export class Sale {
  @PrimaryGeneratedColumn() id!: number;
  @Column("varchar", { length: 10, default: "INV" }) series!: string;
  @Column("text", { default: "draft" }) status!: string;
  @Column("varchar", { length: 30, nullable: true }) invoiceNo!: string | null;
  @Column("date", { nullable: true }) invoiceDate!: string | null;
  @Column("int", { default: 100 }) total!: number;
  @CreateDateColumn() createdAt!: Date;
  @UpdateDateColumn() updatedAt!: Date;
}

export const database = new DataSource({ type: "postgres", entities: [Sale], migrations: ["migrations/*.js"] });
`;

const program = (issuing: string, copying: string) => `import { createInterface } from "node:readline";
import { database, Sale } from "./sale.js";

void database.initialize().then(async () => {
  const repository = database.getRepository(Sale);
  const sales = new Map<string, Sale>();
  for await (const line of createInterface(process.stdin)) {
    const [verb, name, id] = line.split(" ");
    const sale = id ? await repository.findOneByOrFail({ id: Number(id) }) : (sales.get(name) ?? new Sale());
    sales.set(name, sale);
    if (verb === "copy") {
      const copy = sale;
      copy.status = "draft";
      ${copying}
    }
    if (verb === "issue") {
      sale.status = "issued";
      ${issuing}
    }
    if (verb === "pay") sale.status = "paid";
    if (verb === "reprice") sale.total = 999;
    try {
      if (verb !== "load" && verb !== "show") await repository.save(sale);
    } catch (error) {
      if (!String(error).includes("is final")) throw error;
      console.log("rejected");
      continue;
    }
    console.log(verb === "show" ? (sale.invoiceNo ?? "number pending") : String(sale.id));
  }
});
`;

const RESHAPE = `await queryRunner.query('ALTER TABLE sales ALTER "invoiceNo" TYPE varchar(60)');
  await queryRunner.query("ALTER TABLE sales RENAME status TO state");`;

export const typeorm: Framework = {
  name: "TypeORM",
  skip: false,
  spell: (text, quote = "") =>
    text.replace(
      /\b(invoice|final|updated)_([a-z])([a-z]+)\b(?!=)/g,
      (_, first, initial: string, rest) => `${quote}${first}${initial.toUpperCase()}${rest}${quote}`,
    ),
  project(cwd) {
    const migrations = join(cwd, "migrations");
    const node = (...parameters: readonly string[]) => outputOf({ program: process.execPath, parameters, cwd });
    const run = (...words: readonly string[]) => node("node_modules/typeorm/cli.js", ...words, "-d", "sale.js");
    const generate = (name: string) => run("migration:generate", `migrations/${name}`, "--outputJs");
    const endOfUp = /\n {4}}\n/;
    let entity = ENTITY;
    const compile = (changed: string, files = {}) => {
      entity = changed;
      writeFiles(cwd, { ...files, "sale.ts": entity });
      return node(join(root, "node_modules/@typescript/native/bin/tsc"), "--singleThreaded");
    };
    return {
      migrations,
      program: { program: process.execPath, parameters: ["program.js"], cwd },
      async create() {
        const config = JSON.stringify({ compilerOptions: COMPILER_OPTIONS });
        writeFiles(cwd, { "package.json": "{}", "tsconfig.json": config });
        const install = ["install", "--prefer-offline", "--no-audit", "--ignore-scripts", ...PACKAGES];
        await outputOf({ program: "npm", parameters: install, cwd });
        await compile(entity, { "program.ts": program("", "") });
        await generate("CreateSales");
        await run("migration:run");
      },
      async adopt() {
        const adopted = entity.replace("export class Sale {\n", ADDITIONS.replace(/}\n$/, ""));
        await compile(adopted, { "program.ts": program(issue, copy) });
        await generate("NumberSales");
        editMigration(migrations, endOfUp, (end) => `\n${BACKFILL}${end}`);
        await run("migration:run");
        await run("migration:revert");
        await run("migration:run");
      },
      async guard(sql) {
        writeFiles(migrations, { "guard.sql": sql });
        await node("node_modules/typeorm/cli.js", "migration:create", "migrations/GuardSales", "--outputJs");
        editMigration(migrations, /async up\(.*\n/, (start) => `${start}${GUARD_UP}\n`);
        editMigration(migrations, /async down\(.*\n/, (start) => `${start}${GUARD_DOWN}\n`);
        editMigration(migrations, /^/, () => 'const { readFileSync } = require("node:fs");\n');
        await run("migration:run");
        await run("migration:revert");
        await run("migration:run");
      },
      async widenAndRename() {
        const reshaped = entity.replace("length: 30", "length: 60").replace("status!", "state!");
        await compile(reshaped, { "program.ts": program(issue, copy).replaceAll(".status", ".state") });
        await generate("ReshapeSales");
        // As the page says, the generated statements would drop the column.
        const dropping = /await queryRunner[^}]*?DROP COLUMN "invoiceNo".*?(?=\n {4}}\n)/s;
        editMigration(migrations, dropping, () => RESHAPE);
        await run("migration:run");
      },
      async addNote() {
        await compile(entity.replace("updatedAt!: Date;", '$& @Column("text", { nullable: true }) note!: string;'));
        await generate("AddNote");
        await run("migration:run");
      },
    };
  },
};
