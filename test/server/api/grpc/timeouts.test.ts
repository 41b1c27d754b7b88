import { Metadata } from "@grpc/grpc-js";
import fc from "fast-check";
import t from "tap";
import { GetNextRequest } from "../../../../src/generated/sequentialid/sequential_id.js";
import { dropEndlessTimeout } from "../../../../src/server/api/grpc/timeout-header.js";
import { domainBackend } from "../harness/domain-backend.js";
import { responseOf, startTestServer } from "../harness/grpc.js";

const DAY_MS = 86_400_000;

t.test("a stub draws however long its timeout is", async (t) => {
  const { client } = await startTestServer(t, { backend: await domainBackend(t) });
  const request = GetNextRequest.fromPartial({ prefix: "SG" });
  for (const days of [24, 25, 30, 49, 365, 3650, 4_000_000]) {
    const deadline = Date.now() + days * DAY_MS;
    await t.resolves(
      responseOf((done) => client.getNext(request, new Metadata(), { deadline }, done)),
      `${days} days`,
    );
  }
});

t.test("only a timeout that doesn't fit into 32 bits of milliseconds is dropped", async (t) => {
  const largest = Object.entries({ H: 596, M: 35_791, S: 2_147_483, m: 1e8, u: 1e8, n: 1e8, days: 1e8 });
  const amounts = fc.oneof(fc.nat(1000), fc.nat(70_000), fc.nat(4_000_000), fc.nat(99_999_999));
  const property = fc.property(amounts, fc.constantFrom(...largest), (amount, [unit, amountMax]) => {
    const headers = { "grpc-timeout": `${amount}${unit}` };
    dropEndlessTimeout(headers);
    return headers["grpc-timeout"] === (amount > amountMax ? undefined : `${amount}${unit}`);
  });
  t.doesNotThrow(() => fc.assert(property, { seed: 1, numRuns: 1000 }));
});
