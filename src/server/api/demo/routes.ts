import { once } from "node:events";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { type TProperties, Type } from "typebox";
import { DRAWS_PAUSED } from "../../../lib/restore-rule.js";
import { SITES_SEQUENCE } from "../../../sequence/public/definitions.js";
import type { MemberView } from "../backend.js";
import { defineEndpoint, type RestContext } from "../endpoint/endpoint.js";
import type { DemoOptions } from "../rest/types.js";
import { provenance } from "../schema/caller.js";
import { Problem } from "../schema/problem.js";
import { withPurpose } from "../schema/purpose.js";
import { utcMillis } from "../schema/sites.js";
import { basicDemo, concurrentDemo, gapsDemo, loadDemo } from "./demos.js";
import { DemoNumbers } from "./drawer.js";
import { failoverDemo } from "./failover.js";
import { DEMO_NAMES, type DemoReport, timelineSchema } from "./report.js";

const CALLERS_MAX = 256;
const CALLS_MAX = 20_000;

const report = Type.Object({
  name: Type.String(),
  steps: Type.Array(Type.String(), { description: "A description of each step; failed steps contain ERROR" }),
  sequences: Type.Array(Type.Integer(), { description: "The numbers that were drawn" }),
  success: Type.Boolean(),
  summary: Type.String(),
  timestamp: Type.String({ description: "When the demo ended, in UTC without a zone suffix" }),
  timeline: Type.Optional(timelineSchema),
});
const example = {
  name: "basic",
  steps: ["site-1 drew 1"],
  sequences: [1],
  success: true,
  summary: "all numbers are consecutive",
  timestamp: utcMillis(0),
};
const count = (maximum: number, initial: number) =>
  Type.Optional(Type.Integer({ minimum: 1, maximum, default: initial }));

/**
 * POST /demo/…, which exist only with DEMO_ENABLED. They draw from the sequence that all sites share.
 * @param authority the CA certificate of the nodes, in PEM; undefined without TLS
 */
export function demoEndpoints({ kill }: DemoOptions, authority: () => string | undefined) {
  return [
    defineEndpoint({
      ...route("demoBasic", "basic", "Draw six numbers for two sites", {}),
      handler: (_request, context) => run(context, DEMO_NAMES.basic, basicDemo),
    }),
    defineEndpoint({
      ...route("demoConcurrent", "concurrent", "Draw numbers from many callers concurrently", {
        threads: withPurpose(count(CALLERS_MAX, 4), "The number of concurrent callers"),
        requestsPerThread: withPurpose(
          count(1000, 25),
          `The number of calls per caller; the total is capped at ${CALLS_MAX}`,
        ),
      }),
      handler: ({ threads: callers = 4, requestsPerThread = 25 }, context) =>
        run(context, DEMO_NAMES.concurrent, (numbers) =>
          concurrentDemo(numbers, { callers, calls: Math.min(CALLS_MAX, callers * requestsPerThread) }),
        ),
    }),
    defineEndpoint({
      ...route("demoGaps", "gaps", "Release a number and reuse it", {}),
      handler: (_request, context) => run(context, DEMO_NAMES.gaps, gapsDemo),
    }),
    defineEndpoint({
      ...route("demoLoadTest", "load-test", "Run a load test that draws numbers as fast as possible", {
        totalRequests: withPurpose(count(CALLS_MAX, 1000), "The total number of calls"),
        concurrentThreads: withPurpose(count(CALLERS_MAX, 10), "The number of concurrent callers"),
      }),
      handler: ({ totalRequests: calls = 1000, concurrentThreads: callers = 10 }, context) =>
        run(context, DEMO_NAMES.load, (numbers) => loadDemo(numbers, { calls, callers })),
    }),
    defineEndpoint({
      ...route("demoFailover", "failover", "Kill the leader while numbers are being drawn", {}),
      ...FOR_ADMINISTRATORS,
      handler: (_request, context) => {
        const { backend, administration, caller, reply } = context;
        const kill = (leader: MemberView) => killNode(leader, reply.request.headers["x-api-key"], authority());
        return run(context, DEMO_NAMES.failover, (numbers) =>
          failoverDemo({ backend, administration, numbers, run: `demo-${caller.requestId}`, kill }),
        );
      },
    }),
    defineEndpoint({
      ...route("demoKill", "kill", "Kill this node's process, to simulate a power failure", {}),
      description: "On success, the connection closes without a response.",
      ...FOR_ADMINISTRATORS,
      handler: async () => {
        kill();
        throw new Problem("INTERNAL_ERROR", "the process is still running after being killed");
      },
    }),
  ];
}

/**
 * Overrides the defaults from `route` for the demos that kill a node. The empty `config` drops `defaultPrefix`, so a
 * key that is restricted to the sites' sequence can't call them.
 */
const FOR_ADMINISTRATORS = { access: "administrator", config: {} } as const;

function route<Name extends string, Request extends TProperties>(
  name: Name,
  path: string,
  summary: string,
  request: Request,
) {
  return {
    name,
    route: `POST /demo/${path}`,
    access: "drawer",
    config: { defaultPrefix: SITES_SEQUENCE },
    tag: "demonstrations",
    summary,
    description: `Draws real numbers from the sequence ${SITES_SEQUENCE}.`,
    request,
    inQuery: Object.keys(request),
    response: report,
    example: { response: example },
  } as const;
}

async function run(
  { backend, caller }: RestContext,
  name: string,
  demo: (numbers: DemoNumbers) => Promise<DemoReport>,
) {
  // No draw could succeed, so no node is killed for nothing either.
  if (backend.cluster().pause !== undefined) {
    const steps = [`ERROR: ${DRAWS_PAUSED}`];
    return { name, steps, sequences: [], success: false, summary: DRAWS_PAUSED, timestamp: utcMillis(Date.now()) };
  }
  const numbers = new DemoNumbers(backend, provenance({ clientId: "demo" }, caller));
  await numbers.open();
  const { steps, sequences, ...outcome } = await demo(numbers);
  return { ...outcome, steps: [...steps], sequences: [...sequences], timestamp: utcMillis(Date.now()) };
}

/** Asks a node to kill itself, and resolves when the connection breaks. */
async function killNode(
  { id, restAddress }: MemberView,
  key: string | string[] | undefined,
  ca: string | undefined,
): Promise<void> {
  const options = { method: "POST", headers: typeof key === "string" ? { "x-api-key": key } : {} };
  const path = `${restAddress}/api/v1/demo/kill`;
  const call =
    ca === undefined ? httpRequest(`http://${path}`, options) : httpsRequest(`https://${path}`, { ...options, ca });
  call.end();
  const [response] = (await once(call, "response").catch(() => [])) as [IncomingMessage?];
  if (response === undefined) return;
  response.resume();
  throw new Problem(
    "CONFLICT",
    `node ${id} didn't stop: it responded with ${response.statusCode}; check that DEMO_ENABLED is set on that node`,
  );
}
