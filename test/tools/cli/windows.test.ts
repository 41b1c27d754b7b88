import { readFileSync } from "node:fs";
import t from "tap";
import { syncDirectory } from "../../../src/lib/atomic-file.js";
import { lineDescriptor } from "../../../src/lib/line-output.js";
import { openExclusively } from "../../../src/raft/storage/leveldb/lock.js";
import { shellPath, shellQuote } from "../../../src/tools/cli/base/program-name.js";
import { exitWithSignal } from "../../../src/tools/cli/base/signals.js";
import { send } from "../../../src/tools/cli/launcher/node-process.js";

// These tests run on any platform. They fake the errors that system calls return on Windows.

function systemError(code: string): Error {
  return Object.assign(new Error(`${code}: played`), { code });
}

function throwing(code: string): () => never {
  return () => {
    throw systemError(code);
  };
}

t.test(
  "a directory fsync error is ignored if the operation is unsupported, but thrown if the disk failed",
  async (t) => {
    let closed = 0;
    const failing = (code: string) => () => Promise.reject(systemError(code));
    const folder = () =>
      Promise.resolve({
        fd: -1,
        close: async () => {
          closed += 1;
        },
      });
    for (const code of ["EPERM", "EISDIR", "EINVAL", "ENOTSUP"]) {
      await syncDirectory("data", folder, failing(code));
      await syncDirectory("data", () => Promise.reject(systemError(code)));
    }
    t.equal(closed, 4);
    await t.rejects(syncDirectory("data", folder, failing("EIO")), { code: "EIO" });
    await t.rejects(
      syncDirectory("data", () => Promise.reject(systemError("ENOENT"))),
      { code: "ENOENT" },
    );
    t.equal(closed, 5);
  },
);

t.test("signals that the platform doesn't support are skipped", async (t) => {
  const sent: unknown[] = [];
  const child = {
    kill: (signal?: NodeJS.Signals | number) => {
      if (signal === "SIGCONT") throw systemError("ERR_UNKNOWN_SIGNAL");
      return sent.push(signal) > 0;
    },
  };
  send(child, "SIGTERM");
  send(child, "SIGCONT");
  t.same(sent, ["SIGTERM"]);
  t.throws(() => send({ kill: throwing("EACCES") }, "SIGTERM"), { code: "EACCES" });
});

t.test("a process still exits if it can't re-raise the signal it received", async (t) => {
  const ended: unknown[] = [];
  const exit = (code?: number | string | null) => {
    ended.push(code);
    return undefined as never;
  };
  exitWithSignal("SIGBREAK", { pid: 1, kill: throwing("ENOSYS"), exit });
  t.same(ended, [1]);
  const kill = (_: number, signal?: string | number) => {
    ended.push(signal);
    return true as const;
  };
  exitWithSignal("SIGINT", { pid: 1, kill, exit });
  t.same(ended, [1, "SIGINT"]);
});

t.test("a data store is locked by opening its lock file exclusively", async (t) => {
  let held = true;
  const file = {
    close: async () => {
      held = false;
    },
  };
  const lock = await openExclusively("LOCK", () => Promise.resolve(file));
  t.equal(held, true);
  await lock?.release();
  t.equal(held, false);
  t.equal(
    await openExclusively("LOCK", () => Promise.reject(systemError("EBUSY"))),
    undefined,
    "the lock isn't acquired while a node has the file open",
  );
  await t.rejects(
    openExclusively("LOCK", () => Promise.reject(systemError("EACCES"))),
    { code: "EACCES" },
  );
});

t.test("log output still works if the descriptor's type can't be determined", async (t) => {
  t.same(lineDescriptor({ fd: 1, isTTY: false }, throwing("EBADF")), { fd: 1, isSlow: true });
});

t.test("suggested commands are quoted for the platform's shell", async (t) => {
  t.equal(shellQuote('{"prefix":"INV"}', "win32"), '"{\\"prefix\\":\\"INV\\"}"');
  t.equal(shellQuote('{"prefix":"INV"}', "linux"), `'{"prefix":"INV"}'`);
  t.equal(shellPath("C:\\Projécts\\data", "win32"), "C:\\Projécts\\data");
  t.equal(shellPath("C:\\My Projécts\\data", "win32"), '"C:\\My Projécts\\data"');
  t.equal(shellPath("./data/cluster", "linux"), "./data/cluster");
  t.equal(shellPath("/My Projécts/data", "linux"), '"/My Projécts/data"');
});

t.test("start.cmd behaves like npm start, and reports a missing Node.js", async (t) => {
  const read = (name: string) => readFileSync(new URL(`../../../../${name}`, import.meta.url), "utf8");
  const { scripts } = JSON.parse(read("package.json")) as { readonly scripts: { readonly start: string } };
  const script = read("start.cmd");
  t.match(script, `\r\n${scripts.start.replaceAll("/", "\\")} %*\r\n`);
  t.match(script, /^for %%n in \(node\.exe\) do if "%%~\$PATH:n"=="" goto missing\r$/m);
  t.match(script, /^:missing\r\necho Folio needs Node\.js .*\r\npause\r$/m);
  t.notMatch(script, /[^\r]\n/, "every line ends with CRLF, which cmd needs to find labels");
});
