import type { Test } from "tap";
import type { Backend } from "../../src/server/api/backend.js";
import { Problem } from "../../src/server/api/schema/problem.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/grpc.js";
import type { Driver } from "./language.js";

const WORKERS = 8;
const DRAWS_EACH = 20;

/** Only the leader denies the caller, as when it doesn't have a new key yet. So no response says which node leads. */
export async function testDenials(t: Test, driver: Driver): Promise<void> {
  for (const code of ["UNAUTHENTICATED", "FORBIDDEN", "RATE_LIMIT_EXCEEDED"] as const) {
    await t.test(`a busy client doesn't stay at the one node that responds with ${code}`, async (t) => {
      const follower: Backend = { ...(await domainBackend(t)), isLeader: false };
      const leader: Backend = { ...follower, propose: () => Promise.reject(new Problem(code, "not at this node")) };
      const nodes = await Promise.all([leader, follower, follower].map((backend) => startTestServer(t, { backend })));
      await driver.run("client", { addresses: nodes.map(({ address }) => address) });
      t.teardown(() => driver.run("close", {}));
      const failures: unknown[] = [];
      const work = async () => {
        for (let count = 0; count < DRAWS_EACH; count++) {
          const outcome = await driver.run("next", { prefix: "SG" });
          if ("error" in outcome) failures.push(outcome.error["code"]);
        }
      };
      await Promise.all(Array.from({ length: WORKERS }, work));
      t.same([...new Set(failures)], [code]);
      t.ok(failures.length <= Math.ceil((WORKERS * DRAWS_EACH) / nodes.length), `${failures.length} draws fail`);
    });
  }
}
