// Commit first, number afterwards, with Prisma 7 and schema.prisma. docs/documents.md has the rules.
// Your own transaction sets the invoice's `finalAt`, and never calls Folio.
// This timer numbers one invoice at a time. On PostgreSQL, `folio number-rows` is faster: docs/number-rows.md.
import { setTimeout as sleep } from "node:timers/promises";
import { PrismaPg } from "@prisma/adapter-pg";
import { FolioClient } from "folio-numbers";
import { PrismaClient } from "./generated/client.js";

const addresses = ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"];
export const folio = new FolioClient({ addresses, apiKey: process.env.FOLIO_API_KEY, deadlineMs: 3000 });
// After a failover, an open connection may never answer, so each wait has a limit.
const timeouts = { connectionTimeoutMillis: 10_000, query_timeout: 10_000 };
// Prisma writes times without an offset, so run this once: ALTER ROLE your_role SET timezone = 'UTC'
const adapter = new PrismaPg({ connectionString: process.env.DATABASE_URL, ...timeouts });
// Never use a transaction's `tx` here: it would see an invoice that can still roll back.
const prisma = new PrismaClient({ adapter });

/** Call it after your commit. If it throws, the invoice is still saved: show "number pending", not an error. */
export async function numberInvoice(id: string): Promise<string> {
  const [, invoice] = await prisma.$transaction([
    // Prisma can't read dates in another DateStyle.
    prisma.$executeRaw`SET LOCAL DateStyle = ISO`,
    prisma.invoice.findUniqueOrThrow({ where: { id, finalAt: { not: null } } }),
  ]);
  if (invoice.number !== null) return invoice.number;

  // Every call for this id gets the same number and date. Folio chooses the date, unless the invoice has one.
  const { prefix } = invoice;
  const documentDate = invoice.dated?.toISOString().slice(0, 10);
  const drawn = await folio.next(prefix, { documentRef: invoice.id, documentDate });

  const number = drawn.fullNumber;
  const dated = new Date(drawn.dated as string);
  const [, { count }] = await prisma.$transaction([
    // A row that another transaction holds must not stop the timer.
    prisma.$executeRaw`SET LOCAL lock_timeout = '1s'`,
    prisma.invoice.updateMany({
      where: { id, prefix, AND: [{ OR: [{ number: null }, { number }] }, { OR: [{ dated: null }, { dated }] }] },
      data: { number, dated },
    }),
  ]);
  if (count === 0) throw new Error(`invoice ${id} was changed after it drew ${number}, dated ${drawn.dated}`);
  return number;
}

/** Numbers the invoices that a crash or an outage left waiting. Several processes may run it at once. */
export async function numberWaiting(): Promise<void> {
  const waiting = await prisma.invoice.findMany({
    select: { id: true },
    where: { number: null, finalAt: { not: null } },
    orderBy: [{ dated: "asc" }, { finalAt: "asc" }],
  });
  for (const { id } of waiting) {
    await numberInvoice(id).catch((error) => {
      // Folio is down, so each of the others would only wait for its deadline too.
      if (error.code === "NOT_EXECUTED" || error.code === "OUTCOME_UNKNOWN") throw error;
      // Prisma's own messages have several lines.
      console.error(`invoice ${id} is still waiting: ${error.message.replaceAll("\n", " ")}`);
    });
  }
}

/** Start it with your application. */
export async function runTimer(stop?: AbortSignal): Promise<void> {
  while (!stop?.aborted) {
    await numberWaiting().catch(console.error);
    await sleep(5000);
  }
}
