// What the examples' timers must survive from their database. Like contract.ts, each check takes a timer's command.

import { randomInt } from "node:crypto";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import pg from "pg";
import type { Test } from "tap";
import type { PostgresqlAddress } from "../../../bench/systems/postgresql-server.js";
import type { Command } from "../../clients/language.js";
import { once, until } from "../../cluster/harness/wait.js";
import { yearsAgo } from "../../support/clock.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { exampleOf } from "../page.js";
import { type Books, TRUNCATE_INVOICES } from "./books.js";
import { startTimer } from "./contract.js";

/** What a timer has just sent when its connection goes silent. */
const MOMENTS = { connecting: /^/, listing: /ORDER BY/, reading: /SELECT.*prefix/s, saving: /UPDATE/ };

/** A proxy whose first connection that sends this stays open, but gets no more answers. Other connections work. */
async function silentAt(t: Test, moment: RegExp, { host, port }: PostgresqlAddress) {
  const [folder, name] = [temporaryFolder(t), `.s.PGSQL.${port}`];
  const clients: Socket[] = [];
  let silent: Socket | undefined;
  // Half-open, because a dead server doesn't answer a client that closes either.
  const proxy = createServer({ allowHalfOpen: true }, (client) => {
    clients.push(client);
    const server = connect(join(host, name)).on("error", () => client.destroy());
    server.pipe(client);
    client.on("error", () => undefined).on("close", () => server.destroy());
    client.on("end", () => server.end());
    client.on("data", (data) => {
      if (silent === undefined && moment.test(String(data))) silent = client;
      if (client === silent) server.unpipe().destroy();
      else server.write(data);
    });
  });
  await once(proxy.listen(join(folder, name)), "listening");
  t.teardown(() => {
    for (const client of clients) client.destroy();
    proxy.close();
  });
  return { folder, wasSilent: () => silent !== undefined };
}

/** The timeouts are the examples' own, so the cases wait at the same time, each with its own timer and database. */
export async function outlivesSilence(t: Test, { db, server }: Books, timer: Command): Promise<void> {
  const cases = Object.entries(MOMENTS).map(async ([name, moment]) => {
    const database = `${name}_${randomInt(1e9)}`;
    await db.query(`CREATE DATABASE ${database}`);
    const own = new pg.Pool({ ...server, database }).on("error", () => undefined);
    t.teardown(() => own.end());
    await own.query(exampleOf("number-afterwards.sql"));
    await own.query("INSERT INTO invoices (prefix, final_at) VALUES ('INV', now())");
    const { folder, wasSilent } = await silentAt(t, moment, server);
    const running = startTimer(t, { ...timer, env: { ...timer.env, PGHOST: folder, PGDATABASE: database } });
    const isNumbered = async () => (await own.query("SELECT number FROM invoices")).rows[0].number !== null;
    await running.achieve(until(isNumbered, { what: `a number after a silence while ${name}`, pollMs: 250 }));
    await running.kill();
    t.ok(wasSilent(), `the timer outlives a connection that goes silent while ${name}`);
    t.not(running.log(), "", "and logs it");
  });
  await Promise.all(cases);
}

export async function ignoresDateStyle(t: Test, books: Books, timer: Command): Promise<void> {
  const { db, folio } = books;
  // With day and month swapped, this is still a valid date.
  const dated = `${yearsAgo(1)}-12-11`;
  for (const style of ["German", "SQL, DMY"]) {
    await db.query(`${TRUNCATE_INVOICES}; ALTER DATABASE postgres SET DateStyle = '${style}';
      ALTER DATABASE postgres SET timezone = 'Asia/Kolkata'`);
    const ids = [await books.commit("INV", dated), await books.commit()];
    const select = "SELECT to_json(dated) AS dated FROM invoices WHERE number IS NOT NULL ORDER BY final_at";
    const running = startTimer(t, timer);
    const hasFailed = () => ids.some((id) => running.log().includes(id));
    await running.achieve(until(async () => hasFailed() || (await db.query(select)).rowCount === ids.length));
    await running.kill();
    const today = (await folio.find("INV", ids[1] ?? ""))?.generatedAt.slice(0, 10);
    t.same((await db.query(select)).rows, [{ dated }, { dated: today }], `dates are right with ${style}`, {
      log: running.log(),
    });
  }
  await db.query("ALTER DATABASE postgres RESET DateStyle; ALTER DATABASE postgres RESET timezone");
}
