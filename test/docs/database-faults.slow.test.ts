import t from "tap";
import { DEFAULT_CREATION, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { withoutPostgres } from "../support/postgres.js";
import { Books } from "./afterwards/books.js";
import { ignoresDateStyle, outlivesSilence } from "./afterwards/database-faults.js";
import { djangoApp, goTimer, withoutDjango, withoutGo } from "./afterwards/other-timers.js";

// test/clients/prisma.ts has the same checks for Prisma.

t.test(
  "the examples' timers outlive a silent connection, with any DateStyle",
  { skip: withoutPostgres() },
  async (t) => {
    const books = await Books.open(t, await inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION }));

    await t.test("in Django", { skip: withoutDjango }, async (t) => {
      const timer = djangoApp(t, books, "timer");
      await ignoresDateStyle(t, books, timer);
      await outlivesSilence(t, books, timer);
    });

    await t.test("in Go", { skip: withoutGo }, async (t) => {
      const timer = await goTimer(books);
      await ignoresDateStyle(t, books, { ...timer, env: { KEEP_DATE_STYLE: "1" } });
      await outlivesSilence(t, books, timer);
    });
  },
);
