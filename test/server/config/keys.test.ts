import { deepStrictEqual } from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import t from "tap";
import { ApiKeys } from "../../../src/server/api/auth/api-keys.js";
import { secretsOf } from "../../../src/server/api/auth/caller-name.js";
import { loadConfig, secretVariables } from "../../../src/server/config/config.js";
import { withSecretFiles } from "../../../src/server/config/secret-files.js";
import { fault } from "./config-fault.js";
import { WAYS_TO_SAVE } from "./ways-to-save.js";

const read = (env: NodeJS.ProcessEnv) => loadConfig(withSecretFiles(env));

t.test("API keys never appear in error messages, and keys that are empty or contain spaces are rejected", (t) => {
  for (const name of ["API_KEYS", "ADMIN_API_KEYS", "MONITORING_KEYS"]) {
    for (const value of [
      "good,se cret",
      "good,",
      ",good",
      "good,se\tcret",
      `good,${"x".repeat(257)}`,
      "good,schlüssel",
      "good,se$cret: erp",
    ]) {
      const { variable, message } = fault({ [name]: value });
      t.equal(variable, name);
      t.notMatch(message, /good|cret|xxx|schl/);
    }
  }
  t.strictSame(loadConfig({ API_KEYS: "one, two" }).apiKeys, ["one", "two"]);
  t.end();
});

t.test("files with keys and secrets read the same however an editor saved them", async (t) => {
  const path = join(t.testdir(), "secret");
  for (const [how, save] of Object.entries(WAYS_TO_SAVE)) {
    writeFileSync(path, save("# clients\nKEY-1\nKEY-2\n"));
    t.same(read({ API_KEYS_FILE: path }).apiKeys, ["KEY-1", "KEY-2"], how);
    writeFileSync(path, save("0123456789\n"));
    t.equal(withSecretFiles({ TOKEN_SECRET_FILE: path })["TOKEN_SECRET"], "0123456789", how);
  }
});

t.test("UTF-16 without a byte order mark grants nothing, and the message names the cause", async (t) => {
  const path = join(t.testdir(), "secret");
  const unmarked = Buffer.from("0123456789", "utf16le");
  for (const bytes of [unmarked, Buffer.from(unmarked).swap16()]) {
    writeFileSync(path, bytes);
    t.throws(() => withSecretFiles({ TOKEN_SECRET_FILE: path }), /contains null bytes: save it as UTF-8/);
    t.match(read({ API_KEYS_FILE: path }).keySources[0]?.problems, [
      { problem: /^line 1 of API_KEYS_FILE contains null bytes/, remedy: "save the file as UTF-8" },
      { cause: "no_keys" },
    ]);
  }
});

t.test("a secret of random bytes is read as UTF-8, also if it has a zero near its start", async (t) => {
  const path = join(t.testdir(), "secret");
  const bytes = fc.uint8Array({ minLength: 40, maxLength: 64, min: 0x21, max: 0xfd });
  const property = fc.property(bytes, fc.nat(2), (random, position) => {
    const secret = Buffer.from(random).fill(0, position, position + 1);
    writeFileSync(path, secret);
    deepStrictEqual(withSecretFiles({ TOKEN_SECRET_FILE: path })["TOKEN_SECRET"], secret.toString().trim());
  });
  t.doesNotThrow(() => fc.assert(property, { seed: 1, numRuns: 100 }));
});

t.test("an invalid secret never appears in its error message", async (t) => {
  for (const value of ["hush", "hush".repeat(300), `${"hush".repeat(10)}\rhush`]) {
    const expected = "TOKEN_SECRET is invalid; expected a secret of 32 to 1000 characters, without line breaks.";
    t.equal(fault({ TOKEN_SECRET: value }).message, expected);
  }
});

t.test("secrets can be read from files, one per line", (t) => {
  const folder = t.testdir({ keys: "\nerp: KEY-1\r\nshop: KEY-2\n", one: "0123456789", empty: "\n" });
  const at = (name: string) => join(folder, name);
  const config = read({ API_KEYS_FILE: at("keys"), ADMIN_API_KEYS_FILE: `"${at("one")}"` });
  t.match(config, { apiKeys: [{ name: "erp", key: "KEY-1" }, { name: "shop" }], adminApiKeys: ["0123456789"] });
  t.match(withSecretFiles({ TOKEN_SECRET_FILE: at("one"), PORT: "1" }), { TOKEN_SECRET: "0123456789", PORT: "1" });
  t.throws(() => read({ TOKEN_SECRET_FILE: at("empty") }), /which is empty/);
  t.ok(secretVariables.includes("MONITORING_KEYS") && !secretVariables.includes("IDEMPOTENCY_KEYS_MAX"));

  writeFileSync(at("large"), "hush".repeat(20_000));
  const wrong = [
    [{ API_KEYS_FILE: at("absent") }, /^API_KEYS_FILE is .+absent", which cannot be read: ENOENT/],
    [{ API_KEYS_FILE: at("large") }, /larger than 65536 bytes/],
    [{ API_KEYS_FILE: at("one"), API_KEYS: "hush" }, /API_KEYS is set too; expected only one of them/],
  ] as const;
  for (const [given, message] of wrong) {
    t.throws(() => read(given), { variable: "API_KEYS_FILE", message });
    t.throws(() => read(given), { message: /^(?!.*hush)/ });
  }
  t.end();
});

/** How people write an entry, and the secrets that it must grant. KEY stands for a secret that differs for each. */
type Spelling = readonly [text: string, ...granted: string[]];
const ENTRIES: readonly Spelling[] = [
  ...["KEY", '"KEY"', "'KEY'", "“KEY”", "ops: KEY", "ops:\tKEY", '"ops: KEY"'].map((text): Spelling => [text, "KEY"]),
  ['ops: "KEY"', "KEY"],
  ["ops:KEY", "ops:KEY"],
  ["ops: KEY:", "KEY:"],
  ['"#KEY"', "#KEY"],
  ...["ops:", '"ops: "', 'ops: ""', "ops: ''", 'ops:""', 'ops: " "', "node:", ":"].map((text): Spelling => [text]),
];
const COMMENTS = [
  "",
  "#",
  "#production",
  "#production,staging",
  "#".repeat(40),
  "# ops: KEY",
  "#ops: KEY",
  "# old, KEY",
  "#KEY-old-production",
];
const INVALID = ["ops: KEY # production, staging", "ops = KEY", "the ops: KEY", "ops: # later", "ops: #KEY"];
const LINES: readonly Spelling[] = [
  ...ENTRIES,
  ...[...COMMENTS, ...INVALID].map((text): Spelling => [text]),
  ["KEY, erp: KEY-2,", "KEY", "KEY-2"],
  ["ops: KEY, #production, staging", "KEY"],
  ["KEY, #KEY-old-production, KEY-2", "KEY"],
  ['KEY, "#KEY-generated", #production, staging', "KEY", "#KEY-generated"],
  ['ops: "#KEY"', "#KEY"],
  ['"ops: #KEY"', "#KEY"],
];

t.test("an unresolved placeholder grants nothing, is reported, and leaves the node closed", async (t) => {
  const file = join(t.testdir(), "keys");
  const placeholders = `$(OPS_KEY) \${OPS_KEY} \${KEY:-} $OPS_KEY {{.Values.key}} %KEY% <your-key> null None undefined`;
  for (const [keys, expected] of [
    [placeholders, ["key_ignored", "no_keys"]],
    ["$x7Kq9Lm2 a$(b)Zq81 nullable-7 %7f!Qz% <k9$Zq> folio_dEX6U__9SJ", []],
  ] as const) {
    for (const key of keys.split(" ")) {
      writeFileSync(file, `ops: "${key}"`);
      for (const env of [{ API_KEYS: key }, { API_KEYS: `ops: ${key}` }, { API_KEYS_FILE: file }]) {
        const { apiKeys, keySources } = read(env);
        const causes = keySources.flatMap(({ problems }) => problems.map(({ cause }) => cause));
        const access = new ApiKeys({ clients: apiKeys, admins: [] });
        const admitted = [key, undefined].map((sent) => access.authorise(sent, "reader").ok);
        t.strictSame([admitted, causes], [[expected.length === 0, false], expected], key);
      }
    }
  }
});

t.test("a placeholder as the secret of the shop's login stops the node", async (t) => {
  const login = { AUTH_JWT_SECRET: "0123456789abcdef0123456789abcdef", AUTH_CLIENT_SECRET: "$(CLIENT_SECRET)" };
  t.match(fault(login), { variable: "AUTH_CLIENT_SECRET", message: /unresolved placeholder/ });
});

t.test("a placeholder as the secret that signs tokens stops the node", async (t) => {
  const TOKEN_SECRET = "$(FOLIO_PRODUCTION_TOKEN_SIGNING_SECRET)";
  t.match(fault({ TOKEN_SECRET }), { variable: "TOKEN_SECRET", message: /unresolved placeholder/ });
});

t.test("quotes don't turn a well-known key into a secret", async (t) => {
  const admits = (written: string, sent: string) =>
    ["127.0.0.1", "0.0.0.0"].map((HOST) => {
      const config = read({ HOST, ADMIN_API_KEYS: `ops: ${written}` });
      return new ApiKeys({ clients: [], admins: config.adminApiKeys, keyless: config }).authorise(sent, "operator").ok;
    });
  for (const key of ["admin-demo", "demo"]) {
    for (const quoted of [`"${key}"`, `'${key}'`, `'"${key}"'`]) {
      t.strictSame(admits(quoted, key), [true, false], quoted);
      t.strictSame(admits(quoted, quoted), [false, false], `${quoted}, sent with its quotes`);
    }
    for (const stray of [`"${key}`, `${key}'`, `"${key}'`]) t.strictSame(admits(stray, stray), [true, false], stray);
  }
});

for (const [where, spellings, separators] of [
  ["variable", [...ENTRIES, ["ops: \nerp: "]], [",", ", ", ",\n"]],
  ["file", LINES, ["\n", "\r\n", "\n\n"]],
] as const) {
  t.test(`only the intended secrets in a ${where} are accepted, however people write it`, async (t) => {
    const file = join(t.testdir(), "keys");
    const entry = fc.tuple(
      fc.constantFrom<Spelling>(...spellings),
      fc.stringMatching(/^[\w+/=#:-]{0,12}$/),
      fc.constantFrom("", " ", "\t", "\uFEFF"),
    );
    const entries = fc.array(entry, { minLength: 1, maxLength: 5 });
    const property = fc.property(entries, fc.constantFrom<string>(...separators), (chosen, separator) => {
      const filled = chosen.map(([spelling, random, blank], index) => {
        const [text, ...granted] = spelling.map((part) => part.replaceAll("KEY", `hush${random}${index}`));
        return { text: `${blank}${text}${blank}`, granted };
      });
      const text = filled.map((one) => one.text).join(separator);
      const intended = filled.flatMap(({ granted }) => granted);
      writeFileSync(file, text);
      const { apiKeys, keySources } = read(where === "file" ? { API_KEYS_FILE: file } : { API_KEYS: text });
      deepStrictEqual(secretsOf(apiKeys), intended);
      const access = new ApiKeys({ clients: apiKeys, admins: [] });
      const tried = [undefined, "", ...text.split(/[\s,]+/), ...intended];
      deepStrictEqual(new Set(tried.filter((key) => access.authorise(key, "reader").ok)), new Set(intended));
      deepStrictEqual(JSON.stringify(keySources.map(({ problems }) => problems)).includes("hush"), false);
    });
    t.doesNotThrow(() => fc.assert(property, { numRuns: 300, seed: 1 }));
  });
}
