import { once } from "node:events";
import { type IncomingMessage, request as requestPlainly } from "node:http";
import { request as requestOverTls } from "node:https";
import type { FastifyRequest } from "fastify";
import { Type } from "typebox";
import type { Administration, Backend, MemberView } from "../backend.js";
import { exactTime, SITES_SEQUENCE } from "../legacy/site-responses.js";
import { callerOf } from "../rest/request-context.js";
import type { DemoOptions, RestApp } from "../rest/types.js";
import { provenance } from "../schema/caller.js";
import { Problem } from "../schema/problem.js";
import { noExtraProperties } from "../schema/requests.js";
import { problemResponses } from "../schema/responses.js";
import { basicDemo, concurrentDemo, gapsDemo, loadDemo } from "./demos.js";
import { DemoNumbers } from "./drawer.js";
import { failoverDemo } from "./failover.js";
import type { DemoReport } from "./report.js";

const CALLERS_MAX = 256;
const CALLS_MAX = 20_000;

const report = Type.Object({
  name: Type.String(),
  steps: Type.Array(Type.String(), { description: "What happened, in sentences; one with ERROR went wrong" }),
  sequences: Type.Array(Type.Integer(), { description: "The numbers that were drawn" }),
  success: Type.Boolean(),
  summary: Type.String(),
  timestamp: Type.String(),
});
const howMany = (maximum: number, initial: number) =>
  Type.Optional(Type.Integer({ minimum: 1, maximum, default: initial }));

interface DemoParts {
  readonly backend: Backend;
  readonly administration: Administration;
  readonly demo: DemoOptions;
  /** Of the nodes' certificates, in PEM; undefined: they speak without TLS. */
  readonly authority: () => string | undefined;
}

const shown = (outcome: DemoReport) => ({
  ...outcome,
  steps: [...outcome.steps],
  sequences: [...outcome.sequences],
  timestamp: exactTime(Date.now()),
});

/** POST /demo/…: shows what Folio does, with numbers of the sequence that all sites share. Only where DEMO_ENABLED. */
export function demoRoutes(app: RestApp, { backend, administration, demo, authority }: DemoParts): void {
  const shared = { tags: ["demonstrations"], response: { 200: report, ...problemResponses } };
  const config = { access: "drawer", defaultPrefix: SITES_SEQUENCE } as const;
  const numbersFor = async (request: FastifyRequest): Promise<DemoNumbers> => {
    const numbers = new DemoNumbers(backend, provenance({ clientId: "demo" }, callerOf(request)));
    await numbers.open();
    return numbers;
  };
  const nothing = Type.Object({}, noExtraProperties);

  app.post(
    "/demo/basic",
    {
      config,
      schema: { ...shared, operationId: "demoBasic", summary: "Six numbers for two sites", querystring: nothing },
    },
    async (request) => shown(await basicDemo(await numbersFor(request))),
  );
  const concurrent = Type.Object(
    { threads: howMany(CALLERS_MAX, 4), requestsPerThread: howMany(1000, 25) },
    noExtraProperties,
  );
  app.post(
    "/demo/concurrent",
    {
      config,
      schema: { ...shared, operationId: "demoConcurrent", summary: "Many callers at once", querystring: concurrent },
    },
    async (request) => {
      const { threads: callers = 4, requestsPerThread = 25 } = request.query;
      const calls = Math.min(CALLS_MAX, callers * requestsPerThread);
      return shown(await concurrentDemo(await numbersFor(request), { callers, calls }));
    },
  );
  app.post(
    "/demo/gaps",
    {
      config,
      schema: { ...shared, operationId: "demoGaps", summary: "A released number is drawn again", querystring: nothing },
    },
    async (request) => shown(await gapsDemo(await numbersFor(request))),
  );
  const load = Type.Object(
    { totalRequests: howMany(CALLS_MAX, 1000), concurrentThreads: howMany(CALLERS_MAX, 10) },
    noExtraProperties,
  );
  app.post(
    "/demo/load-test",
    { config, schema: { ...shared, operationId: "demoLoadTest", summary: "As fast as it goes", querystring: load } },
    async (request) => {
      const { totalRequests: calls = 1000, concurrentThreads: callers = 10 } = request.query;
      return shown(await loadDemo(await numbersFor(request), { calls, callers }));
    },
  );

  const administrators = { config: { access: "administrator" } } as const;
  app.post(
    "/demo/failover",
    {
      config: administrators.config,
      schema: {
        ...shared,
        operationId: "demoFailover",
        summary: "The leader is killed while numbers are drawn",
        querystring: nothing,
      },
    },
    async (request) => {
      const numbers = await numbersFor(request);
      const kill = (leader: MemberView) => killNode(leader, request.headers["x-api-key"], authority());
      return shown(await failoverDemo({ backend, administration, numbers, run: `demo-${request.id}`, kill }));
    },
  );
  app.post(
    "/demo/kill",
    {
      config: administrators.config,
      schema: {
        ...shared,
        operationId: "demoKill",
        summary: "End this node's process at once, as a power cut would",
        querystring: nothing,
      },
    },
    async () => {
      demo.kill();
      throw new Problem("INTERNAL_ERROR", "the process should have ended");
    },
  );
}

/** Resolves when its connection breaks. */
async function killNode(
  { id, restAddress }: MemberView,
  key: string | string[] | undefined,
  ca: string | undefined,
): Promise<void> {
  const options = { method: "POST", headers: typeof key === "string" ? { "x-api-key": key } : {} };
  const path = `${restAddress}/api/v1/demo/kill`;
  const call =
    ca === undefined
      ? requestPlainly(`http://${path}`, options)
      : requestOverTls(`https://${path}`, { ...options, ca });
  call.end();
  const [answer] = (await once(call, "response").catch(() => [])) as [IncomingMessage?];
  if (answer === undefined) return;
  answer.resume();
  throw new Problem(
    "CONFLICT",
    `node ${id} does not end: it answered ${answer.statusCode}; does it have DEMO_ENABLED, too?`,
  );
}
