// Runs a Plan in its own process, so that a heavy load doesn't stall the proxies between the nodes.
import { randomUUID } from "node:crypto";
import { Agent, request } from "node:http";
import { type ClientHttp2Session, connect } from "node:http2";
import { json } from "node:stream/consumers";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { FolioClient, FolioError } from "../../src/client/index.js";
import { getNext } from "../drivers/grpc-frame.js";
import { callOn } from "../drivers/http2-load.js";
import type { GrpcCall } from "../drivers/load.js";
import { drawCall } from "../systems/etcd.js";
import type { Draw, Plan } from "./plan.js";

/** Draws a number for a new document. @returns the outcome */
type Caller = () => Promise<string>;

const UNKNOWN = "OUTCOME_UNKNOWN";
/**
 * A generator that is behind schedule yields to the event loop after starting this many draws, so that it reads
 * responses before they time out.
 */
const STARTS_PER_TURN = 100;
const SESSION_MEMORY_MB = 1000;

function clientCaller({ addresses, sequence, deadlineMs }: Plan): Caller {
  const client = new FolioClient({ addresses, deadlineMs });
  return async () => {
    try {
      await client.next(sequence, { documentRef: randomUUID() });
      return "ok";
    } catch (error) {
      if (error instanceof FolioError) return error.code;
      throw error;
    }
  };
}

/** Each draw in flight has a connection, which is closed at the deadline, as HTTP/1.1 clients do. */
function restCaller({ addresses, sequence: prefix, deadlineMs }: Plan): Caller {
  const { hostname: host, port } = new URL(`http://${addresses[0]}`);
  const agent = new Agent({ keepAlive: true, maxFreeSockets: Infinity });
  const headers = { "content-type": "application/json", prefer: `wait=${deadlineMs / 1000}` };
  return () =>
    new Promise((resolve) => {
      let outcome = UNKNOWN;
      const call = request({ host, port, agent, headers, method: "POST", path: "/api/v1/next" }, (response) => {
        if (response.statusCode === 200) outcome = "ok";
        response.on("data", (body: Buffer) => {
          if (body.includes('"code":"NOT_EXECUTED"')) outcome = "NOT_EXECUTED";
        });
      });
      const deadline = setTimeout(() => call.destroy(), deadlineMs);
      call.on("error", () => undefined);
      call.on("close", () => {
        clearTimeout(deadline);
        resolve(outcome);
      });
      call.end(JSON.stringify({ prefix, document_ref: randomUUID() }));
    });
}

/** Every failure counts as unknown, because etcd's statuses don't say whether a call was executed. */
function connectionCaller({ addresses, deadlineMs }: Plan, call: GrpcCall): Caller {
  let session: ClientHttp2Session | undefined;
  return async () => {
    if (session === undefined || session.closed || session.destroyed) {
      session = connect(`http://${addresses[0]}`, { maxSessionMemory: SESSION_MEMORY_MB });
      // The calls on a broken session fail one by one, and the next call connects again.
      session.on("error", () => undefined);
    }
    return (await callOn(session, call, deadlineMs)) === "0" ? "ok" : UNKNOWN;
  };
}

function unaryCaller(plan: Plan, call: GrpcCall): Caller {
  const connections = Array.from({ length: plan.connections }, () => connectionCaller(plan, call));
  let sent = 0;
  let inFlight = 0;
  return async () => {
    if (inFlight === plan.inFlightMax) return "NOT_EXECUTED";
    inFlight += 1;
    const outcome = await (connections[sent++ % connections.length] as Caller)();
    inFlight -= 1;
    return outcome;
  };
}

const CALLERS = {
  typescript: clientCaller,
  rest: restCaller,
  grpc: (plan: Plan) => unaryCaller(plan, getNext(plan.sequence)),
  etcd: (plan: Plan) => unaryCaller(plan, drawCall(plan.sequence, "document")),
};

async function run({ callers, loopMs, arrivalsMs }: Plan, caller: Caller): Promise<Draw[]> {
  const draws: Draw[] = [];
  const originMs = performance.now();
  const now = () => performance.now() - originMs;
  const draw = async () => {
    const startMs = now();
    const outcome = await caller();
    draws.push([startMs, now(), outcome]);
  };
  const running = Array.from({ length: callers }, async () => {
    while (now() < loopMs) await draw();
  });
  for (const [index, atMs] of arrivalsMs.entries()) {
    if (atMs > now()) await sleep(atMs - now());
    else if (index % STARTS_PER_TURN === 0) await setImmediate();
    running.push(draw());
  }
  await Promise.all(running);
  return draws;
}

// Under overload, the stack traces of failed attempts would take more CPU than the draws.
Error.stackTraceLimit = 0;
const plan = (await json(process.stdin)) as Plan;
const caller = CALLERS[process.argv[2] as keyof typeof CALLERS](plan);
process.stdout.write("\n");
// The open connections would keep the process alive.
process.stdout.write(JSON.stringify(await run(plan, caller)), () => process.exit(0));
