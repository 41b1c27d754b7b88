import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import t from "tap";
import { isWellKnownKey } from "../../src/server/api/auth/keyless.js";
import { isPlaceholder } from "../../src/server/config/parsers.js";
import { root } from "./page.js";

/** A setting that makes a node accept a secret, or a database's new password. The value may start with a caller's name. */
const GRANT =
  /(?:\b(?:(?:FOLIO_)?(?:(?:ADMIN_)?API|MONITORING)_KEYS|(?:TOKEN|AUTH_\w+)_SECRET)(?:=|: )["']?(?:[\w-]+: )?|LOGIN PASSWORD ')([^\s"'`,]+)/g;

/** The secrets in a text that would work if a reader copied them. Well-known keys only work where none is needed. */
function workingSecrets(text: string): readonly string[] {
  return [...text.matchAll(GRANT)]
    .map(([, secret = ""]) => secret)
    .filter((secret) => !secret.startsWith("$") && !isPlaceholder(secret) && !isWellKnownKey(secret));
}

function pages(): readonly string[] {
  const inFolders = ["docs", "cluster", "clients"].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((name) => join(folder, name)),
  );
  return [...readdirSync(root), ...inFolders]
    .map((name) => name.split(sep).join("/"))
    .filter((name) => /\.(md|env|env\.example)$|NOTES\.txt$|values\.yaml$|^docker-compose\.yml$/.test(name))
    .filter((name) => name !== ".env");
}

t.test("a literal key is found in a command, a settings file and a secret", async (t) => {
  const text = `-e API_KEYS=one -e ADMIN_API_KEYS=$(openssl rand -hex 32)
    #FOLIO_MONITORING_KEYS="prometheus: two" TOKEN_SECRET=three API_KEYS=<key> API_KEYS=demo {API_KEYS: 'four'}`;
  t.same(workingSecrets(text), ["one", "two", "three", "four"]);
});

t.test("nothing that a reader copies from the manual becomes a working key", async (t) => {
  const all = pages();
  for (const page of ["README.md", ".env.example", "docs/operations/containers.md"]) t.ok(all.includes(page), page);
  const found = all.flatMap((page) =>
    workingSecrets(readFileSync(join(root, page), "utf8")).map((secret) => `${page}: ${secret}`),
  );
  t.same(found, []);
});
