import t from "tap";
import { LaunchError } from "../../../../src/tools/cli/launcher/errors.js";
import { findExitReason } from "../../../../src/tools/cli/launcher/node-process.js";
import { Supervisor } from "../../../../src/tools/cli/launcher/supervisor.js";
import { until } from "../../../cluster/harness/wait.js";

/** Supervises a node 3 that exits at its next `failedStarts` starts, and records the messages. */
function supervised({ failedStarts, pausesMs = [0, 0, 0] }: { failedStarts: number; pausesMs?: readonly number[] }) {
  const messages: string[] = [];
  let failuresLeft = failedStarts;
  let runs = true;
  const end = (how: string) => {
    runs = false;
    supervisor.ended(3, how);
  };
  const supervisor = new Supervisor({
    restart: async () => {
      runs = true;
      failuresLeft -= 1;
      if (failuresLeft < 0) return;
      end("exited with code 1");
      throw new LaunchError("node 3 exited with code 1");
    },
    isMissing: () => !runs,
    onRestart: (id, how) => messages.push(`${id} ${how}`),
    onRecovered: (id) => messages.push(`${id} serves`),
    onGivenUp: (id, how, starts) => messages.push(`${id} ${how}: given up after ${starts}`),
    pausesMs,
  });
  return { supervisor, messages, end, runs: () => runs };
}

t.test("a node that exits is restarted every time, as long as it becomes ready", async (t) => {
  const { supervisor, messages, end, runs } = supervised({ failedStarts: 0 });
  for (let time = 0; time < 6; time++) {
    end("was killed by SIGKILL");
    t.ok(supervisor.isBusy);
    await until(() => runs() && !supervisor.isBusy);
  }
  t.strictSame(messages, Array(6).fill("3 was killed by SIGKILL"), "each exit is reported once");
});

t.test("a node that needs several restarts is reported as recovered once it is serving", async (t) => {
  const { supervisor, messages, end } = supervised({ failedStarts: 2 });
  end("was killed by SIGKILL");
  await until(() => !supervisor.isBusy);
  t.strictSame(messages, ["3 was killed by SIGKILL", "3 serves"]);
});

t.test("the supervisor gives up on a node that exits at every start, and reports the last reason", async (t) => {
  const { supervisor, messages, end, runs } = supervised({ failedStarts: 100 });
  end("was killed by SIGKILL");
  await until(() => !supervisor.isBusy);
  t.notOk(runs());
  t.strictSame(messages, ["3 was killed by SIGKILL", "3 exited with code 1: given up after 3"]);
});

t.test("with no restart delays configured, nothing is restarted", async (t) => {
  const { supervisor, messages, end } = supervised({ failedStarts: 0, pausesMs: [] });
  end("was killed by SIGKILL");
  supervisor.retry(3);
  t.notOk(supervisor.isBusy);
  t.strictSame(messages, ["3 was killed by SIGKILL: given up after 0"]);
});

t.test("the supervisor restarts a node that is being removed only if the removal fails", async (t) => {
  const { supervisor, end, runs } = supervised({ failedStarts: 0, pausesMs: [0] });
  const isThree = (id: number) => id === 3;
  const failed = supervisor.hold(isThree, async () => {
    end("was killed by SIGKILL");
    t.notOk(supervisor.isBusy, "no restart is pending during the removal");
    throw new LaunchError("too few would be left");
  });
  await t.rejects(failed, { name: "LaunchError" });
  await until(() => runs() && !supervisor.isBusy);
  end("was killed by SIGKILL");
  supervisor.stop();
  t.notOk(supervisor.isBusy, "no restart is pending after the supervisor stops");
  t.notOk(runs());
});

t.test("a node's exit reason is a readable sentence, regardless of what the process printed", async (t) => {
  const info = '{"level":"info","msg":"folio node listens"}';
  const fatal = '{"level":"fatal","msg":"this node is exiting: the log has a checksum mismatch."}';
  t.equal(findExitReason([info, fatal, info]), "this node is exiting: the log has a checksum mismatch");
  const broken = '{"level":"fatal","err":{"message":"no leader"},"msg":"it can no longer be trusted"}';
  t.equal(findExitReason([broken]), "it can no longer be trusted: no leader");
  const trace = [
    "/a/b.js:3",
    "    throw new TypeError()",
    "    ^",
    "",
    "TypeError: x is no function",
    "    at f (/a/b.js:3)",
  ];
  t.equal(findExitReason([info, ...trace, "", "Node.js v24.1.0"]), "TypeError: x is no function");
  t.equal(findExitReason(["PORT is not valid"]), "PORT is not valid");
  t.equal(findExitReason([info]), undefined, "ordinary log lines aren't taken for an exit reason");
  t.equal(findExitReason([]), undefined);
});
