import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import t, { type Test } from "tap";
import { loadConfig } from "../../../../src/server/config/config.js";
import { findDataDir, requireFixedDataDir } from "../../../../src/tools/cli/serve/data-dir.js";
import { withoutOddFileNames } from "../../../support/probes.js";

const skip = withoutOddFileNames;

/** Creates a node's data directory under each name. @returns a function that turns a name into its full path */
function withData(t: Test, ...names: readonly string[]): (name: string) => string {
  const root = t.testdir();
  for (const name of names) mkdirSync(join(root, name, "log"), { recursive: true });
  return (name) => `${root}/${name}`;
}

t.test("a node keeps its existing data folder after a malformed DATA_DIR value is corrected", { skip }, (t) => {
  for (const former of ["d\r", "d ", 'd"']) {
    const at = withData(t, former);
    t.equal(findDataDir(at("d"), at(former)), at(former));
  }
  const at = withData(t, "d\r");
  mkdirSync(at("d"));
  t.equal(findDataDir(at("d")), at("d\r"));
  t.end();
});

t.test("a node keeps its data folder after a settings file in Windows-1252 is saved as UTF-8", { skip }, (t) => {
  const misread = Buffer.from("données", "latin1").toString();
  // The path is relative, because the checkout's own path may have accents, which such a file would garble too.
  t.chdir(withData(t, misread)(""));
  t.equal(findDataDir("données"), misread);
  t.end();
});

t.test("a folder that matches DATA_DIR exactly is used, even next to a similar one", { skip }, (t) => {
  const at = withData(t, "d", "d\r");
  t.equal(findDataDir(at("d")), at("d"));
  t.end();
});

t.test("a node doesn't guess between two candidate data folders", { skip }, (t) => {
  const at = withData(t, "d", "d\r");
  t.throws(() => findDataDir(at("d"), at("d\r")), { variable: "DATA_DIR", message: /both .*d\\r" contain a node/ });
  t.end();
});

t.test("unexpanded shell syntax in DATA_DIR is rejected unless that folder already has data", (t) => {
  for (const text of ["~/d", "$HOME/d", "%APPDATA%\\folio", "./d # numbers", '"./d', "./d\u200b"]) {
    t.throws(() => findDataDir(text), { variable: "DATA_DIR", message: /expected a plain path/ }, text);
  }
  for (const text of ["/data", "./it's/d", "C:\\folio data", "./données", "./a#1"]) t.equal(findDataDir(text), text);
  const at = withData(t, "$HOME");
  t.equal(findDataDir(at("$HOME")), at("$HOME"));
  t.end();
});

t.test("shell syntax in the working directory's own path is part of a name", (t) => {
  t.chdir(withData(t, "$shop #1")("$shop #1"));
  const below = (name: string) => join(process.cwd(), name);
  t.equal(findDataDir(below("node-1")), below("node-1"));
  t.throws(() => findDataDir(below("~/node-1")), { message: /expected a plain path/ });
  t.end();
});

t.test("a node creates a cluster only in a folder with an absolute path", (t) => {
  const at = withData(t, "old", "other/data/node-1");
  const start = (env: NodeJS.ProcessEnv) => () => requireFixedDataDir(loadConfig(env), env);
  t.chdir(at(""));
  t.throws(start({}), { variable: "DATA_DIR", message: /^DATA_DIR is empty; expected an absolute path/ });
  t.throws(start({ DATADIR: at("old") }), { message: /^DATA_DIR is empty, although DATADIR is set; expected/ });
  t.throws(start({ DATA_DIR: "new" }), { message: /^DATA_DIR is "new"; expected an absolute path/ });
  t.throws(
    start({ DATA_DIR: "other" }),
    { message: /expected an absolute path/ },
    "the folder exists, but has no data",
  );
  t.throws(
    start({ PEERS: "1=127.0.0.1:7070,2=127.0.0.1:7071" }),
    { message: /expected an absolute path/ },
    "one of several",
  );
  t.throws(
    start({ PEERS: "1=127.0.0.1:7070,2=127.0.0.1:7071", AUTO_REJOIN: "true" }),
    {
      message: `If that data is lost, set DATA_DIR to ${JSON.stringify(resolve("data/node-1"))}, and the node rejoins`,
    },
    "a node that lost its disk is told how to rejoin",
  );

  t.doesNotThrow(start({ DATA_DIR: at("new") }));
  t.doesNotThrow(start({ DATA_DIR: "old" }), "a relative folder with data");
  t.doesNotThrow(start({ NODE_ID: "4", JOIN: "127.0.0.1:7071" }), "a node that joins");
  t.chdir(at("other"));
  t.doesNotThrow(start({}), "the default folder with data");
  t.end();
});
