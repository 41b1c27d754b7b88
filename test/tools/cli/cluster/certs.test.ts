import { X509Certificate } from "node:crypto";
import { chmodSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { isPrivateFile } from "../../../support/private-file.js";
import { folio } from "../harness/command-line.js";

t.test("folio certs reuses its CA across runs and issues new node and host certificates each time", async (t) => {
  const folder = join(t.testdir(), "certs");
  const line = ["certs", folder, "--peers", "1=10.0.0.1:7070,7=[::7]:7070", "--hosts", "folio.example", "--days", "30"];
  const first = await folio(line);
  t.match(first, { code: 0, stdout: /new CA issued certificates for 2 nodes/, stderr: "" });
  const certificate = (name: string) => new X509Certificate(readFileSync(join(folder, name)));
  const [authority, seven] = [certificate("ca.crt"), certificate("node-7/tls.crt")];
  t.ok(seven.verify(authority.publicKey));
  t.ok(seven.checkHost("node-7.folio") && seven.checkHost("folio.example") && seven.checkIP("::7"));
  t.notOk(seven.checkHost("node-1.folio") || authority.checkHost("folio.example"));
  for (const key of ["ca.key", "node-7/tls.key"]) await isPrivateFile(t, join(folder, key));
  chmodSync(join(folder, "ca.key"), 0o644);
  t.match(await folio(line), { code: 0, stdout: /existing CA/ });
  await isPrivateFile(t, join(folder, "ca.key"));
  const renewed = certificate("node-7/tls.crt");
  t.not(renewed.serialNumber, seven.serialNumber);
  t.ok(renewed.verify(authority.publicKey));
  t.match(await folio([...line, "--joiners"]), {
    stdout: /certificates for 2 nodes[\s\S]+node-auto +for .* nodes with NODE_ID=auto/,
  });
  const joiners = certificate("node-auto/tls.crt");
  t.ok(joiners.checkHost("joiner.folio") && joiners.checkHost("folio.example"));
  writeFileSync(join(folder, "ca.key"), "not a key");
  t.match(await folio(line), { code: 2, stderr: /not a certificate authority created by this command/ });
  rmSync(join(folder, "ca.key"));
  t.match(await folio(line), { code: 2, stderr: /ca\.crt exists, but .*ca\.key is missing/ });
});

t.test("folio certs reports which value is invalid", async (t) => {
  const folder = join(t.testdir(), "certs");
  for (const [options, stderr] of [
    ["--peers 1=10.0.0.1", /--peers contains .*id=host:port/],
    ["--hosts http://folio.example", /--hosts contains .*without a port/],
    ["--days 0", /integer from 1 to 3650/],
  ] as const) {
    t.match(await folio(["certs", folder, ...options.split(" ")]), { code: 2, stderr });
  }
});
