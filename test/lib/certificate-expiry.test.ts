import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { readCertificates } from "../../src/lib/tls/certificates.js";
import { skipUnless } from "../support/probes.js";

// The `openssl` of macOS is LibreSSL, whose `req` can't sign with a CA.
const hasOpenssl = /-CAkey/.test(String(spawnSync("openssl", ["req", "-help"]).output));
const skip = skipUnless(hasOpenssl, "needs OpenSSL 3");

t.test("a certificate's expiry is the earliest in its chain, ignoring unrelated CAs", { skip }, async (t) => {
  const folder = t.testdir();
  const create = (name: string, days: number, options: string) => {
    const line = `req -x509 -nodes -days ${days} -out ${name}.pem ${options}`;
    t.equal(spawnSync("openssl", line.split(" "), { cwd: folder }).status, 0, name);
  };
  const newKey = (name: string) => `-subj /CN=${name} -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout ${name}.key`;
  create("root", 2, newKey("root"));
  create("renewed", 900, "-subj /CN=root -key root.key");
  create("unrelated", 1, newKey("unrelated"));
  create("middle", 30, `${newKey("middle")} -CA root.pem -CAkey root.key`);
  create("tls", 365, `${newKey("tls")} -CA middle.pem -CAkey middle.key`);
  const bundle = (file: string, names: readonly string[]) =>
    writeFileSync(join(folder, file), names.map((name) => readFileSync(join(folder, `${name}.pem`))).join(""));
  bundle("tls.crt", ["tls", "middle"]);
  const daysLeft = async (...authorities: readonly string[]) => {
    bundle("ca.crt", authorities);
    return Math.round(((await readCertificates(folder)).expiresAt - Date.now()) / 86_400_000);
  };
  t.equal(await daysLeft("unrelated", "root"), 2);
  t.equal(await daysLeft("root", "renewed"), 30);
});
