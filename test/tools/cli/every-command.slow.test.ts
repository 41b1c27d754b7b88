import { existsSync, rmSync } from "node:fs";
import t, { type Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { outcomesOf } from "../../../src/tools/cli/base/define-command.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { withFurtherCases } from "../../support/further-cases.js";
import { folio, restNode } from "./harness/command-line.js";
import { allCommands, FILES, hasOption, STEPS } from "./harness/command-steps.js";
import { gateway, signOnPage } from "./harness/gateway.js";
import { folioProcess } from "./harness/subprocess.js";

/**
 * All commands share one guard against closed pipes, so most need no process of their own. These print while they work,
 * write files, or have a verdict. The others still run, in this process, because the steps build on each other.
 */
const WITH_CLOSED_PIPES = withFurtherCases(
  ["next", "apply", "tenants add", "import", "reconcile", "close", "export", "verify", "demo", "doctor", "restore"],
  Object.keys(STEPS),
);

/**
 * A gateway that answers with its own 200, but forwards reads if it is given a node. It rejects retries, which ends a
 * command without waiting for its deadline.
 */
function signOnGateway(t: Test, node?: string): Promise<string> {
  const seen = new Set<unknown>();
  return gateway(t, async ({ method, url = "", headers: { "x-request-id": id } }, body, forward) => {
    const isRead = method === "GET" || url.includes("/sequences/plan") || body.includes('"dry_run":true');
    if (node !== undefined && isRead) return forward(node);
    if (id !== undefined && seen.has(id)) return Response.json({}, { status: 429 });
    seen.add(id);
    return signOnPage();
  });
}

t.test("no command takes a gateway's 200 for success, or loses its work or verdict to a closed pipe", async (t) => {
  const inventoryPort = (await freePorts(1, "127.0.0.1"))(1).rest;
  const settings = { ORDERS_ENABLED: "true", DEMO_ENABLED: "true", INVENTORY_PORT: String(inventoryPort) };
  const cluster = await inProcessCluster(t, { nodes: 1, env: settings });
  const scripted = await restNode(t);
  const servers = { rest: cluster.rest(1), inventory: `http://127.0.0.1:${inventoryPort}`, scripted: scripted.url };
  const commands = await allCommands();
  const peer = JSON.parse((await folio(`members --server ${servers.rest}`)).stdout).nodes[0].address;
  t.chdir(t.testdir(FILES));
  for (const [name, step] of Object.entries(STEPS)) {
    const declared = commands.get(name);
    const { kind, ifUnknown } = (declared && outcomesOf(declared))?.effect ?? {};
    const given = step.given?.replace("PEER", peer);
    // Tables are printed while a command works, and JSON only at its end.
    const hasTable = commands.get(name)?.options.some(({ argChoices }) => argChoices?.includes("table"));
    const line = [name, given, hasTable && "-o table"].filter(Boolean).join(" ");
    const node = servers[step.on ?? "rest"];
    const at = (server: string) => ({
      FOLIO_SERVER: server,
      FOLIO_API_KEY: step.on === "scripted" ? "admin-key" : ADMIN_KEY,
    });
    step.before?.();
    if (hasOption(commands.get(name), "--server")) {
      const outcome = await folio(line, at(await signOnGateway(t)));
      const codes = step.behindGateway === undefined ? [6, ifUnknown && 7] : [step.behindGateway];
      t.ok(codes.includes(outcome.code), `${line}: behind a gateway`, outcome);
      if (step.creates) rmSync(step.creates, { force: true });
      if (ifUnknown !== undefined && !step.isIdle) {
        const lost = await folio(line, at(await signOnGateway(t, node)));
        t.match(lost, { code: 7, stderr: ifUnknown }, `${line}: says how to go on`);
      }
    }
    if (kind === "listing") continue;
    const { code } = WITH_CLOSED_PIPES.includes(name)
      ? await folioProcess(line, at(node), { closed: ["stdout", "stderr"] })
      : await folio(line, at(node));
    t.equal(code, step.code ?? 0, `${line}: exit code`);
    if (step.shows) t.match(await folio(step.shows[0], at(node)), { code: 0, stdout: step.shows[1] }, `${line}: done`);
    if (step.creates) t.ok(existsSync(step.creates), `${line}: done`);
    if (step.on === "scripted") t.equal(scripted.administration.changes.splice(0).length, 1, `${line}: done`);
  }
});
