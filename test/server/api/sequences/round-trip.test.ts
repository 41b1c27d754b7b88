import { Metadata } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import {
  GetConfigRequest,
  type GetConfigResponse,
  UpdateConfigRequest,
  type UpdateConfigResponse,
} from "../../../../src/generated/sequentialid/sequential_id.js";
import { FIRST_LEVEL, NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { responseOf, startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

async function serve(t: Test) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const send = (name: string, payload?: object) => {
    const method = payload === undefined ? "GET" : "POST";
    return call(app, { method, url: `/api/v1/sequences/${name}`, headers: ADMIN, ...(payload && { payload }) });
  };
  return { world, backend, send };
}

t.test("a definition from any level can be read, edited and sent back over REST and gRPC", async (t) => {
  const { world, backend, send } = await serve(t);
  const { client } = await startGrpcTestServer(t, { backend });
  const metadata = new Metadata();
  metadata.set("x-api-key", "admin-key");
  for (let level = FIRST_LEVEL; level <= NEWEST_LEVEL; level++) {
    world.level = level;
    const prefix = `L${level}`;
    world.configured(prefix, { template: "{PREFIX}-{YYYY}-{SEQ:4}", resetRule: "yearly" });
    world.level = NEWEST_LEVEL;
    const { version, explicit, created_at, updated_at, warning, prefix: _, ...read } = (await send(prefix)).body;
    const edited = { ...read, description: "REST" };
    const plan = await send("plan", { sequences: [{ prefix, ...edited }] });
    t.has(plan.body, { sequences: [{ changes: [{ setting: "description" }] }] }, `a plan for level ${level}`);
    t.has(await send(prefix, edited), { status: 200, body: { ...edited, version: 2 } }, `REST for level ${level}`);

    const get = GetConfigRequest.fromPartial({ prefix });
    const { config } = await responseOf<GetConfigResponse>((done) => client.getConfig(get, metadata, done));
    const update = UpdateConfigRequest.fromPartial({ config: { ...config, description: "gRPC" } });
    const updated = await responseOf<UpdateConfigResponse>((done) => client.updateConfig(update, metadata, done));
    t.same(updated.config, { ...config, description: "gRPC", version: 3n }, `gRPC for level ${level}`);
  }
});
