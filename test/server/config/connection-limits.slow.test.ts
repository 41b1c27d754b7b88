import t from "tap";
import { connectionsMaxFor, parseDescriptorLimit } from "../../../src/server/config/connection-limits.js";
import { limitedNode, NEEDS_LINUX } from "./limited-node.js";

function limits(soft: string): string {
  return [
    "Limit                     Soft Limit           Hard Limit           Units     ",
    "Max processes             31450                31450                processes ",
    `Max open files            ${soft.padEnd(21)}1048576              files     `,
    "",
  ].join("\n");
}

t.test("the soft file descriptor limit is read from the system's limits table", (t) => {
  t.equal(parseDescriptorLimit(limits("1024")), 1024);
  t.equal(parseDescriptorLimit(limits("unlimited")), Number.POSITIVE_INFINITY);
  t.equal(parseDescriptorLimit("Max processes 31450"), undefined);
  t.equal(parseDescriptorLimit(""), undefined);
  t.end();
});

t.test("the connection limit is a fraction of the file descriptor limit, up to a fixed maximum", (t) => {
  t.strictSame(connectionsMaxFor(200), { rest: 75, grpc: 50 });
  t.strictSame(connectionsMaxFor(1024), { rest: 384, grpc: 256 });
  t.strictSame(connectionsMaxFor(1_048_576), { rest: 10_000, grpc: 10_000 });
  t.strictSame(connectionsMaxFor(Number.POSITIVE_INFINITY), { rest: 10_000, grpc: 10_000 });
  t.strictSame(connectionsMaxFor(undefined), { rest: 1000, grpc: 1000 });
  t.strictSame(connectionsMaxFor(1), { rest: 1, grpc: 1 }, "the limit is at least 1, because 0 would disable it");
  t.end();
});

t.test("idle connections can't use up the file descriptors that storage needs", NEEDS_LINUX, async (t) => {
  const node = await limitedNode(t, 200);
  await node.withstandsBursts([node.rest, node.grpc]);
  await node.servesAndStops();
});
