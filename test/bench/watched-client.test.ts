import { credentials, Metadata } from "@grpc/grpc-js";
import t from "tap";
import "../../bench/chaos/systems/watched-client.js";
import { NodeConnection } from "../../src/client/grpc/connection.js";
import { scriptedNode } from "../client/scripted-node.js";

// Loading the module affects every connection in the process, including those of the test files that run after it.
t.test("watching the chaos benchmark's responses changes no attempt's result", async (t) => {
  const node = await scriptedNode(["answer"]);
  const options = { credentials: credentials.createInsecure(), metadata: () => new Metadata() };
  const connection = new NodeConnection({ address: node.address, ...options });
  t.teardown(() => {
    connection.close();
    node.stop();
  });
  for (const result of [undefined, null, 7, { counter: 7 }])
    t.equal(await connection.attempt(async () => result), result);
});
