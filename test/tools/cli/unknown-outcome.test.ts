import t from "tap";
import { OperatingFailure } from "../../../src/lib/errors.js";
import { inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { folio } from "./harness/command-line.js";
import { gateway, signOnPage } from "./harness/gateway.js";
import { tenantOffice } from "./harness/tenant-office.js";

t.test("a change that may have been applied exits with 7, even if its retries weren't executed", async (t) => {
  const { script, callRest, list, failCommands } = await tenantOffice(t);
  const { body } = await callRest("POST", "/next", { prefix: "acme:INV" });
  const file = list("Number", String(body["full_number"]).replace(/1$/, "2"));
  for (const words of [
    ["confirm", "acme:INV~1-0"],
    ["release", "acme:INV~1-0"],
    ["void", "acme:INV", "--counter", "1", "--message-id", String(body["message_id"]), "--reason", "spoilt"],
    ["tenants", "add", "globex"],
    ["tenants", "suspend", "acme", "--reason", "unpaid"],
    ["import", "other:INV", file, "--reason", "moved", "--write"],
  ]) {
    let attempts = 0;
    failCommands(() => {
      attempts += 1;
      return new OperatingFailure(attempts === 1 ? "OUTCOME_UNKNOWN" : "NOT_EXECUTED", "there is no leader");
    });
    const outcome = await script([...words, "--deadline", "1000"]);
    t.match(outcome, { code: 7, stderr: /no leader/ }, words.join(" "));
  }
});

t.test("after a lost response, the key in the error message gets the same reservation", async (t) => {
  const node = (await inProcessCluster(t, { nodes: 1 })).rest(1);
  let requests = 0;
  const losing = await gateway(t, (_request, _body, forward) => {
    requests += 1;
    return forward(node).then(signOnPage);
  });
  const { code, stderr } = await folio(`reserve INV --ttl 600 --server ${losing}`);
  t.same({ code, requests }, { code: 7, requests: 1 });
  const key = /the idempotency key (\S+)/.exec(stderr)?.[1];
  t.match(await folio(`reserve INV --ttl 600 --plain --idempotency-key ${key} --server ${node}`), {
    code: 0,
    stdout: "INV000001\n",
    stderr: /^not a new reservation/,
  });
});
