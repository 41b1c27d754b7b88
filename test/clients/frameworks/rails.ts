import { join } from "node:path";
import { skipUnless } from "../../support/probes.js";
import { outputOf, succeeds } from "../language.js";
import { editMigration, type Framework, recipeIn, writeFiles } from "./framework.js";

const { blocks, issue, copy } = recipeIn("ruby");
const [ATTRIBUTE = "", MIGRATION = "", GUARD = ""] = blocks;

const model = (body: string) => ({ "app/models/sale.rb": `class Sale < ActiveRecord::Base\n${body}end` });

const APPLICATION = {
  "bin/rails": `APP_PATH = File.expand_path("../config/application", __dir__)
require "rails/commands"`,
  "config.ru": "",
  Rakefile: `require_relative "config/application"
Rails.application.load_tasks`,
  "config/application.rb": `require "rails"
require "active_record/railtie"

module Shop
  class Application < Rails::Application
    config.load_defaults 6.1
    config.eager_load = false
    config.cache_store = :memory_store
  end
end`,
  "config/environment.rb": `require_relative "application"
Rails.application.initialize!`,
  "config/database.yml": `development:
  adapter: postgresql
  database: <%= ENV["PGDATABASE"] %>`,
  "db/migrate/1_create_sales.rb": `class CreateSales < ActiveRecord::Migration[6.1]
  def change
    create_table :sales do |t|
      t.string :series, limit: 10, null: false, default: "INV"
      t.text :status, null: false, default: "draft"
      t.string :invoice_no, limit: 30
      t.date :invoice_date
      t.integer :total, default: 100
      t.timestamps
    end
  end
end`,
};

const PROGRAM = `require_relative "config/environment"
$stdout.sync = true
sales = {}
$stdin.each_line do |line|
  verb, name, id = line.split
  sale = sales[name] = id ? Sale.find(id) : sales[name] || Sale.new
  # Rails only writes the columns that changed, unless this is turned off.
  Sale.partial_writes = verb != "save"
  case verb
  when "copy"
    sale = copy = sales[name] = sale.dup
    copy.status = "draft"
    ${copy}
  when "issue"
    sale.status = "issued"
    ${issue}
  when "pay"
    sale.status = "paid"
  when "reprice"
    sale.total = 999
  end
  sale.save! unless %w[load show].include?(verb)
  puts verb == "show" ? Rails.cache.fetch(sale) { sale.invoice_no || "number pending" } : sale.id
rescue ActiveRecord::StatementInvalid => error
  raise unless error.message.include?("is final")
  puts "rejected"
end
`;

export const rails: Framework = {
  name: "Rails",
  skip: skipUnless(
    succeeds("gem contents railties activerecord pg"),
    "needs Rails (Debian: ruby-railties ruby-activerecord ruby-pg)",
  ),
  spell: (text) => text,
  project(cwd) {
    const migrations = join(cwd, "db/migrate");
    const ruby = { program: "ruby", cwd, env: { RAILS_ENV: "development" } };
    const run = (...words: readonly string[]) => outputOf({ ...ruby, parameters: ["bin/rails", ...words] });
    const migrate = async (name: string, change: string) => {
      await run("generate", "migration", name);
      editMigration(migrations, /def change\n/, (line) => `${line}${change}\n`);
      await run("db:migrate");
    };
    return {
      migrations,
      program: { ...ruby, parameters: ["program.rb"] },
      async create() {
        writeFiles(cwd, { ...APPLICATION, ...model(""), "program.rb": PROGRAM });
        await run("db:migrate");
      },
      async adopt() {
        writeFiles(cwd, model(ATTRIBUTE));
        await migrate("NumberSales", MIGRATION);
        await run("db:migrate:redo");
      },
      async guard(sql) {
        writeFiles(migrations, { "guard.sql": sql });
        await migrate("GuardSales", GUARD);
        await run("db:migrate:redo");
      },
      widenAndRename() {
        writeFiles(cwd, { "program.rb": PROGRAM.replaceAll(".status", ".state") });
        const change = "change_column :sales, :invoice_no, :string, limit: 60\nrename_column :sales, :status, :state";
        return migrate("ReshapeSales", change);
      },
      async addNote() {
        await run("generate", "migration", "AddNoteToSales", "note:text");
        await run("db:migrate");
      },
    };
  },
};
