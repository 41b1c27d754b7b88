import t from "tap";
import { folio, restNode } from "../harness/command-line.js";
import { folioProcess } from "../harness/subprocess.js";

t.test("folio keys prints only the new key to stdout, and can update an existing key", async (t) => {
  const { backend, url } = await restNode(t);
  backend.result = async (command) => {
    t.equal(command.kind, "changeKey");
    return {
      kind: "keyChanged",
      name: "erp",
      role: "drawer",
      limits: { prefixes: ["INV"], sites: [], callsPerMinute: 0 },
    };
  };
  const to = `--server ${url} --api-key admin-key -o table`;
  const made = await folio(`keys create erp --prefixes INV,CN --sites HQ --calls-per-minute 600 ${to}`);
  t.match(made, { code: 0, stdout: /^folio_[\w-]{32}\n$/, stderr: /shown only once/ });
  t.match(backend.commands[0], {
    action: "make",
    name: "erp",
    role: "drawer",
    limits: { prefixes: ["INV", "CN"], sites: ["HQ"], callsPerMinute: 600 },
  });
  t.match(await folio(`keys change erp --name shop ${to}`), { code: 0, stdout: "erp (drawer) was updated.\n" });
  t.match(backend.commands[1], { action: "change", name: "erp", newName: "shop" });
  t.match(await folio(`keys create erp --role king ${to}`), {
    code: 2,
    stderr: /reader, drawer, operator, administrator/,
  });
});

t.test("folio reads the key from stdin, so it doesn't appear in the process list", async (t) => {
  const { url } = await restNode(t);
  const keys = `keys list --server ${url} --api-key - -o json`;
  t.match(await folioProcess(keys, {}, { input: "admin-key\n" }), { code: 0, stdout: /"callers":\s*\[\]/ });
  t.match(await folioProcess(keys, {}, { input: "" }), { code: 2, stderr: /reads the key from standard input/ });
});

t.test("`keys create` and `keys revoke` change the keys, and their former names change nothing", async (t) => {
  const { backend, url } = await restNode(t);
  const run = (command: string) => folio(`keys ${command} erp --server ${url} --api-key admin-key`);
  for (const command of ["make", "end"]) t.has(await run(command), { code: 2 });
  for (const command of ["create", "revoke"]) await run(command);
  t.match(backend.commands, [{ action: "make" }, { action: "end" }]);
});
