import { X509Certificate } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { Terminal } from "../../../deploy/terminal.js";
import { root } from "../../../docs/page.js";
import { withoutUnixProgram } from "../../../support/probes.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../harness/command-line.js";

const FIRST = "--peers 1=10.0.0.1:7070,7=[fd00::7]:7070 --hosts folio.example,10.0.0.100 --joiners";

/** Runs `folio certs` in a new folder. */
async function certified(t: Test, first = FIRST) {
  const folder = temporaryFolder(t);
  const run = (options = "") => folio(["certs", folder, ...options.split(" ").filter(Boolean)]);
  const read = (node: string) => new X509Certificate(readFileSync(join(folder, node, "tls.crt")));
  const nodes = () => readdirSync(folder).filter((name) => name.startsWith("node-"));
  const names = () => Object.fromEntries(nodes().map((node) => [node, read(node).subjectAltName?.split(", ").sort()]));
  t.has(await run(first), { code: 0, stderr: "" });
  return { folder, run, read, nodes, names };
}

t.test("a renewal keeps the nodes, their names and the joiners' certificate", async (t) => {
  const overlapping = "--peers 1=a.example:1,2=localhost:2,3=node-3.folio:3,4=[::1]:4 --hosts a.example,B.example";
  for (const first of [FIRST, overlapping, ""]) {
    const { run, read, nodes, names } = await certified(t, first);
    const before = names();
    for (const options of ["", "--days 30", ...first.split(/ (?=--)/)]) {
      const serials = nodes().map((node) => read(node).serialNumber);
      t.has(await run(options), { code: 0, stderr: "" }, `"${options}" after "${first}"`);
      t.strictSame(names(), before);
      const unchanged = nodes().filter((node) => serials.includes(read(node).serialNumber));
      t.same(unchanged, [], "every certificate is new");
    }
  }
});

t.test("--hosts replaces only the clients' names, and warns of each one that it drops", async (t) => {
  const { run, names } = await certified(t);
  const { stderr } = await run("--hosts new.example");
  t.match(stderr.trim().split("\n"), [/^Warning: folio.example .*node-1, node-7, node-auto/, /^Warning: 10.0.0.100 /]);
  const expected = await certified(t, FIRST.replace("folio.example,10.0.0.100", "new.example"));
  t.strictSame(names(), expected.names());
  t.equal((await run("--hosts NEW.example --peers 1=10.0.0.1:1,7=[FD00:0::7]:1")).stderr, "", "spelling doesn't count");
  t.match((await run("--hosts=")).stderr, /^Warning: new.example /i, "an empty list drops all");
});

t.test("--peers replaces only the nodes, and warns of each address and node that it drops", async (t) => {
  const { run, read, names } = await certified(t);
  const { serialNumber } = read("node-7");
  const { stderr } = await run("--peers 1=10.0.1.1:7070,2=10.0.1.2:7070");
  t.match(stderr.trim().split("\n"), [/^Warning: 10.0.0.1 .*node-1\b/, /^Warning: node 7 \(fd00::7\) .*not renewed/]);
  t.equal(read("node-7").serialNumber, serialNumber);
  const expected = await certified(t, FIRST.replace("1=10.0.0.1:7070", "1=10.0.1.1:7070,2=10.0.1.2:7070"));
  t.strictSame(names(), expected.names());
});

t.test("a dropped name doesn't come back from a node that was left out", async (t) => {
  const { run, read } = await certified(t);
  await run("--peers 1=10.0.0.1:7070 --hosts new.example");
  await run("--peers 1=10.0.0.1:7070,2=10.0.0.2:7070");
  await run();
  for (const node of ["node-1", "node-2", "node-auto"]) {
    t.same([read(node).checkHost("folio.example"), read(node).checkHost("new.example")], [undefined, "new.example"]);
  }
});

t.test("a node that moves keeps its old address if --hosts had named that too", async (t) => {
  const { run, read } = await certified(t, "--peers 1=a.example:1,2=b.example:1 --hosts a.example");
  t.equal((await run("--peers 1=c.example:1,2=b.example:1")).stderr, "");
  t.ok(read("node-1").checkHost("a.example"));
});

t.test("a renewal doesn't guess the names of a damaged or misplaced certificate", async (t) => {
  const { folder, run, read, names } = await certified(t);
  const before = names();
  for (const text of ["damaged", read("node-1").toString()]) {
    const { serialNumber } = read("node-1");
    writeFileSync(join(folder, "node-7/tls.crt"), text);
    t.match(await run(), { code: 2, stderr: /node-7.tls\.crt .*--peers/ });
    t.equal(read("node-1").serialNumber, serialNumber, "nothing is renewed");
    t.match(await run("--peers 1=10.0.0.1:7070,7=[fd00::7]:7070"), { code: 0, stderr: /^Warning: .*node-7.tls\.crt/ });
    t.strictSame(names(), before);
  }
});

t.test("a renewal names the nodes that it renewed, and says how to add a missing one", async (t) => {
  const { folder, run, nodes } = await certified(t, "--joiners");
  rmSync(join(folder, "node-2"), { recursive: true });
  const hint = /^Renewed the nodes that have a certificate in this folder: 1, 3\. To add .*--peers/m;
  t.match(await run(), { code: 0, stdout: hint, stderr: /^$/ });
  const { stdout } = await run("--peers 1=127.0.0.1:1,2=127.0.0.1:2,3=127.0.0.1:3");
  t.notMatch(stdout, "--peers");
  t.same(nodes(), ["node-1", "node-2", "node-3", "node-auto"]);
  t.notMatch((await folio(["certs", temporaryFolder(t)])).stdout, "Renewed", "a new folder has nothing to renew");
});

t.test("a renewal warns if the nodes' certificates were moved away", async (t) => {
  const { folder, run, nodes } = await certified(t);
  for (const node of nodes()) rmSync(join(folder, node, "tls.crt"));
  t.match(await run(), { code: 0, stderr: /^Warning: .*no earlier certificates.*--peers and --hosts/ });
});

t.test("compose.sh keeps the names when it renews", { skip: withoutUnixProgram("sh") }, async (t) => {
  const clone = temporaryFolder(t);
  cpSync(join(root, "cluster"), join(clone, "cluster"), { recursive: true });
  const programs = {
    // Runs the container's script on this machine.
    docker: `[ "$1" = run ] || exit 0
      while [ "$1" != -ec ]; do shift; done
      script=$(echo "$2" | sed 's| /certs| ./certs|') && shift 2
      exec sh -ec "$script" "$@"`,
    folio: `exec "${process.execPath}" "${cliEntry}" "$@"`,
    chown: "",
  };
  mkdirSync(join(clone, "bin"));
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(clone, "bin", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  const terminal = new Terminal(t, clone, 'PATH="$PWD/bin:$PATH"');
  await terminal.type("cluster/compose.sh certs 'folio.example, other.example'");
  t.notMatch(await terminal.type("cluster/compose.sh certs"), "Warning");
  t.ok(new X509Certificate(readFileSync(join(clone, "certs/node-5/tls.crt"))).checkHost("other.example"));
});
