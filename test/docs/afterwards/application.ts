// One process of the seeded runs. It sells, and numbers some of its invoices at once, until it kills itself at the given step.
// Each line of its output has a committed invoice's id, and then the number that it was told, if any.
import { randomUUID } from "node:crypto";
import { writeSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { Random } from "../../simulation/engine/random.js";
import type { Recipe } from "./books.js";
import type { Step } from "./seeded.js";

const [program = "", seed, fatalStep, ...prefixes] = process.argv.slice(2);
const { db, folio, numberInvoice } = (await import(program)) as Recipe;
const random = new Random(Number(seed), "application");
let safeSales = random.integer(2, 12);

function reach(step: Step): void {
  if (step === fatalStep && safeSales <= 0) process.kill(process.pid, "SIGKILL");
}

db.query = new Proxy(db.query, {
  async apply(query, self, [sql, values]: [string, unknown]) {
    const result = await Reflect.apply(query, self, [sql, values]);
    reach(sql.startsWith("UPDATE") ? "after the write" : "after the read");
    return result;
  },
});

const next = folio.next.bind(folio);
folio.next = async (...call) => {
  const inFlight = setTimeout(() => reach("during the draw"), 1);
  const drawn = await next(...call).finally(() => clearTimeout(inFlight));
  reach("after the draw");
  return drawn;
};

async function sell(): Promise<void> {
  const id = randomUUID();
  const prefix = prefixes[random.integer(0, prefixes.length - 1)];
  const rollsBack = random.chance(0.2);
  const transaction = await db.connect();
  try {
    await transaction.query("BEGIN");
    await transaction.query("INSERT INTO invoices (id, prefix, final_at) VALUES ($1, $2, now())", [id, prefix]);
    // A call that comes too early must not draw.
    if (random.chance(0.3)) await numberInvoice(id).catch(() => undefined);
    reach("before the commit");
    await transaction.query(rollsBack ? "ROLLBACK" : "COMMIT");
  } finally {
    transaction.release();
  }
  if (rollsBack) return;
  writeSync(1, `${id}\n`);
  reach("after the commit");
  // The other invoices are left to the command.
  if (random.chance(0.5)) return;
  const number = await numberInvoice(id).catch(() => undefined);
  if (number !== undefined) writeSync(1, `${id} ${number}\n`);
}

// A failover breaks the connections, and fails the sales that use them.
db.on("connect", (connection) => connection.on("error", () => undefined));
for (; ; safeSales--) {
  await sell().catch(() => undefined);
  await pause(random.integer(0, 100));
}
