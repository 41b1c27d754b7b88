import { readdirSync } from "node:fs";
import t from "tap";
import { folio } from "./harness/command-line.js";

// Fetch rejects these ports by itself, so nothing here opens a connection.

t.test("folio cluster rejects an offset that leads to a blocked port, before it creates anything", async (t) => {
  const folder = t.testdir();
  const cases = { "--port-offset 2000": 10080, "--port-offset 1998": 10080, "--stores 1 --port-offset 2990": 6000 };
  for (const [options, port] of Object.entries(cases)) {
    t.match(await folio(["cluster", "--data-dir", folder, ...options.split(" ")]), {
      code: 2,
      stderr: `fetch and browsers block port ${port}: choose another --port-offset`,
    });
  }
  t.same(readdirSync(folder), []);
});

t.test("a command says that its node's port is blocked, and doesn't wait for its deadline", async (t) => {
  const server = "--server 127.0.0.1:10080";
  const blocked = /fetch and browsers block this port/;
  t.match(await folio(`status INV ${server} --deadline 86400000`), { code: 6, stderr: blocked });
  t.match(await folio(`doctor ${server}`), { code: 6, stdout: blocked });
});
