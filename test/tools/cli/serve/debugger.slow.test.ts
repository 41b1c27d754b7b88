import { readFileSync } from "node:fs";
import type { Debugger } from "node:inspector";
import { SourceMap, type SourceMapping } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../../cluster/free-ports.js";
import { foreignEnvironment, NodeProcess, nodeCommand } from "../../../../src/tools/cli/launcher/node-process.js";
import { cliEntry, host } from "../../../cluster/harness/folio-cluster.js";
import { exitOf, fetch, once, serves, until } from "../../../cluster/harness/wait.js";
import { root } from "../../../docs/page.js";
import { NO_CHOSEN_ZONE } from "../../../support/node-config.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";

// Debugs the built node as an editor does: through the inspector, with the source maps that its scripts name.

/** Node 20 only has a WebSocket client behind a flag, so a thread with that flag relays the messages. */
const RELAY = `
  const { parentPort, workerData } = require("node:worker_threads");
  const socket = new WebSocket(workerData);
  socket.onopen = () => parentPort.postMessage({});
  socket.onmessage = ({ data }) => parentPort.postMessage(JSON.parse(data));
  parentPort.on("message", (message) => socket.send(JSON.stringify(message)));`;

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly params?: unknown;
  readonly result?: unknown;
  readonly error?: { readonly message: string };
}

async function attach(t: Test, url: string) {
  const execArgv = "WebSocket" in globalThis ? [] : ["--experimental-websocket", "--no-warnings"];
  const relay = new Worker(RELAY, { eval: true, workerData: url, execArgv });
  t.teardown(() => relay.terminate());
  const received: Message[] = [];
  relay.on("message", (message: Message) => received.push(message));
  await once(relay, "message");
  let lastId = 0;
  return {
    events: <Event>(name: string) =>
      received.filter(({ method }) => method === name).map(({ params }) => params as Event),
    async call<Result>(method: string, params = {}): Promise<Result> {
      const id = ++lastId;
      relay.postMessage({ id, method, params });
      const response = () => received.find((message) => message.id === id);
      await until(() => response() !== undefined, { what: method });
      const { result, error } = response() ?? {};
      if (error !== undefined) throw new Error(`${method}: ${error.message}`);
      return result as Result;
    },
  };
}

async function startNode(t: Test, flags: readonly string[]) {
  const folder = temporaryFolder(t);
  const ports = (await freePorts(1, host))(1);
  const node = await NodeProcess.start({
    id: 1,
    command: [`--inspect=${host}:0`, ...flags, ...nodeCommand()],
    env: {
      ...foreignEnvironment(),
      ...portVariables(ports),
      DATA_DIR: join(folder, "data"),
      ...NO_CHOSEN_ZONE,
      AUTO_CREATE: "true",
      FRONT_PROCESSES: "0",
    },
    logPath: join(folder, "node.log"),
  });
  t.teardown(async () => {
    node.signal("SIGKILL");
    await exitOf(node);
  });
  const rest = `http://${host}:${ports.rest}`;
  await until(() => serves(rest));
  return { rest, inspector: await attach(t, /ws:\S+/.exec(readFileSync(node.logPath, "utf8"))?.[0] ?? "") };
}

/** A line of a file. Lines count from 0, as in the inspector. */
interface Place {
  readonly url: string;
  readonly lineNumber: number;
}

function placeOf(path: string, text: string): Place {
  const lines = readFileSync(path, "utf8").split("\n");
  const lineNumber = lines.findIndex((line) => line.includes(text));
  if (lineNumber < 0) throw new Error(`${path} doesn't contain ${text}`);
  return { url: pathToFileURL(path).href, lineNumber };
}

/** The first line of the scripts that their source maps lead back to this place. */
function generatedFrom(source: Place, scripts: readonly Debugger.ScriptParsedEventDataType[]): Place | undefined {
  for (const { url, sourceMapURL, endLine } of scripts) {
    if (!sourceMapURL || !url.includes("/dist/bin/")) continue;
    const payload = JSON.parse(readFileSync(new URL(sourceMapURL, url), "utf8")) as SourceMap["payload"];
    const name = payload.sources.find((path) => new URL(path, url).href === source.url);
    if (name === undefined) continue;
    const map = new SourceMap(payload);
    for (let lineNumber = 0; lineNumber <= endLine; lineNumber++) {
      const entry: Partial<SourceMapping> = map.findEntry(lineNumber, Number.MAX_SAFE_INTEGER);
      if (entry.originalSource === name && entry.originalLine === source.lineNumber) return { url, lineNumber };
    }
  }
  return undefined;
}

for (const flags of [[], ["--enable-source-maps"]]) {
  t.test(`a draw stops at a breakpoint in its TypeScript, with ${["--inspect", ...flags].join(" ")}`, async (t) => {
    const { rest, inspector } = await startNode(t, flags);
    await inspector.call("Debugger.enable");
    const scripts = inspector.events<Debugger.ScriptParsedEventDataType>("Debugger.scriptParsed");
    const inMain = (path: string) => placeOf(path, "async function runNode(");
    t.same(
      generatedFrom(inMain(join(root, "src/tools/cli/main.ts")), scripts),
      inMain(cliEntry),
      "the entry is mapped too",
    );

    const source = placeOf(join(root, "src/sequence/commands/draw.ts"), "const refusal = drawRefusal(draw);");
    await inspector.call("Debugger.setBreakpointByUrl", generatedFrom(source, scripts));
    const response = fetch(`${rest}/api/v1/next/INV`);
    const topFrame = () => inspector.events<Debugger.PausedEventDataType>("Debugger.paused")[0]?.callFrames[0];
    await until(() => topFrame() !== undefined);
    const evaluate = async (expression: string) => {
      const request = { callFrameId: topFrame()?.callFrameId, expression };
      const answer = inspector.call<Debugger.EvaluateOnCallFrameReturnType>("Debugger.evaluateOnCallFrame", request);
      return String((await answer).result.value);
    };
    t.equal(await evaluate("given.prefix"), "INV");
    if (flags.length > 0)
      t.match(
        await evaluate("new Error().stack"),
        `${join("src/sequence/commands/draw.ts")}:${source.lineNumber + 1}:`,
      );
    await inspector.call("Debugger.disable");
    t.has(await (await response).json(), { counter: 1 });
  });
}
