import { Client, credentials, Server, type ServerUnaryCall, type sendUnaryData, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { SharedConfirms } from "../../../src/client/grpc/shared-confirms.js";
import { type FolioClientOptions, FolioTransactions } from "../../../src/client/index.js";
import {
  ConfirmBatchRequest,
  ConfirmBatchResponse,
  SequentialIDServiceService as rpcs,
} from "../../../src/generated/sequentialid/sequential_id.js";
import { openClient } from "../../support/client.js";
import { listenOnLoopback } from "../../support/grpc-port.js";
import { desk } from "./desk.js";

/** A client whose draws come from memory, and whose lists of confirms go to a server that records them. */
async function setUp(t: Test, options: Partial<FolioClientOptions> = {}) {
  const lists: string[] = [];
  /** The statuses with which lists that have a number fail in turn. The last one repeats. */
  const failures: Record<string, status[]> = {};
  const confirmBatch = (call: ServerUnaryCall<ConfirmBatchRequest, unknown>, answer: sendUnaryData<unknown>) => {
    const numbers = call.request.numbers.map(({ fullNumber }) => fullNumber);
    lists.push([...numbers, ...call.metadata.get("authorization")].join(" "));
    const codes = numbers.map((number) => failures[number]).find(Boolean) ?? [];
    const code = codes.length > 1 ? codes.shift() : codes[0];
    if (code === undefined) answer(null, ConfirmBatchResponse.fromPartial({ results: numbers.map(() => ({})) }));
    else answer({ code, details: "as scripted" });
  };
  const server = new Server();
  server.addService({ confirmBatch: rpcs.confirmBatch }, { confirmBatch });
  const client = openClient(t, { addresses: [`127.0.0.1:${await listenOnLoopback(server)}`], ...options });
  t.teardown(() => server.forceShutdown());
  const { folio } = await desk();
  client.next = (prefix, given) => folio.next(prefix, given);
  const problems: string[] = [];
  /** Begins a transaction with each of these options, and returns a function that commits them all at once. */
  const begin = async (...all: readonly object[]) => {
    const attempts = all.map((own) =>
      new FolioTransactions(client, {
        clientId: "billing",
        onProblem: ({ kind, fullNumber }) => void problems.push(`${kind} ${fullNumber}`),
        ...own,
      }).begin(),
    );
    for (const draws of attempts) await draws.next("N");
    return () => Promise.all(attempts.map((draws) => draws.committed()));
  };
  const commit = async (...all: readonly object[]) => (await begin(...all))();
  return { client, lists, failures, problems, begin, commit };
}

t.test("transactions that commit together share confirms of at most 100 numbers", async (t) => {
  const { commit, lists, problems } = await setUp(t);
  await commit(...Array(102).fill({}));
  await commit({});
  t.same(lists.slice(1), ["N101 N102", "N103"]);
  t.equal(new Set(lists[0]?.split(" ")).size, 100);
  t.same(problems, []);
});

t.test("only confirms with the same token, client id and deadline are joined", async (t) => {
  const tokens = ["a", "b", "a", "a", "a"];
  const { commit, lists } = await setUp(t, { token: async () => tokens.shift() ?? "" });
  await commit({}, {}, { clientId: "shop" }, { deadlineMs: 14_999 }, {});
  t.same(lists.sort(), ["N1 N5 Bearer a", "N2 Bearer b", "N3 Bearer a", "N4 Bearer a"]);
});

t.test("a confirm that waited long for its token doesn't shorten the others' deadline", async (t) => {
  const confirms = new SharedConfirms();
  const request = ConfirmBatchRequest.fromPartial({ numbers: [{}] });
  const send = t.captureFn(async (_: ConfirmBatchRequest) => ({ results: [] }));
  const terms = { authorization: "Bearer a", deadlineMs: 15_000 };
  await Promise.all([10, 14_990, 15_000].map((leftMs) => confirms.confirm(request, { ...terms, leftMs }, send)));
  t.same(
    send.args().map(([{ numbers }]) => numbers.length),
    [1, 2],
  );
});

t.test("a program's own confirms aren't joined", async (t) => {
  const { client, begin, lists } = await setUp(t);
  const commit = await begin({});
  const confirm = (fullNumber: string) =>
    client.confirmBatch([{ prefix: "N", fullNumber, messageId: "1-0" }], { clientId: "billing" });
  await Promise.all([commit(), confirm("N8"), confirm("N9")]);
  t.same(lists.sort(), ["N1", "N8", "N9"]);
});

t.test("with custom credentials, each transaction has its own confirm", async (t) => {
  const { commit, lists } = await setUp(t, { channelCredentials: credentials.createInsecure() });
  await commit({}, {});
  t.same(lists.sort(), ["N1", "N2"]);
});

t.test("a traced transaction has its own confirm", async (t) => {
  const { commit, lists } = await setUp(t);
  // OpenTelemetry marks the method like this. test/client/tracing.test.ts checks that with the real instrumentation.
  const method = Object.assign(Client.prototype.makeUnaryRequest, { __wrapped: true });
  t.teardown(() => Reflect.deleteProperty(method, "__wrapped"));
  await commit({}, {});
  t.same(lists.sort(), ["N1", "N2"]);
});

t.test("a rejected number only fails its own transaction's confirm, also after a lost response", async (t) => {
  const { FAILED_PRECONDITION, PERMISSION_DENIED, UNAVAILABLE } = status;
  for (const codes of [[FAILED_PRECONDITION], [PERMISSION_DENIED], [UNAVAILABLE, PERMISSION_DENIED]]) {
    const { commit, lists, failures, problems } = await setUp(t);
    failures["N2"] = codes;
    await commit({}, {}, {});
    t.same([...new Set(lists)].sort(), ["N1", "N1 N2 N3", "N2", "N3"]);
    t.same(problems, ["conflict N2"]);
  }
});

t.test("an outage costs all transactions one call", async (t) => {
  const { commit, lists, failures, problems } = await setUp(t, { retry: { attemptsMax: 1 } });
  failures["N1"] = [status.UNAVAILABLE];
  await commit({}, {});
  t.same([lists, problems], [["N1 N2"], ["unsettled N1", "unsettled N2"]]);
});

t.test("a confirm that waits for others is still sent if the client is closed", async (t) => {
  const { client, begin, lists, problems } = await setUp(t);
  const commit = await begin({}, {});
  setImmediate(() => client.close());
  await commit();
  t.same([lists, problems], [["N1 N2"], []]);
});
