import { Metadata } from "@grpc/grpc-js";
import t from "tap";
import { UpdateConfigRequest } from "../../../../src/generated/sequentialid/sequential_id.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { responseOf, startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

t.test(
  "changing `start` on a sequence that is already in use returns a hint on how to skip ahead to the new value",
  async (t) => {
    const backend = await domainBackend(t, new NumberingWorld());
    const { app } = await startTestServer(t, { backend });
    const { client } = await startGrpcTestServer(t, { backend });
    const post = async (url: string, payload: object) =>
      (await call(app, { method: "POST", url: `/api/v1${url}`, headers: ADMIN, payload })).body;
    const start = (prefix: string, value: number) => post(`/config/${prefix}`, { start: value });
    t.match(await start("NEW", 4711), { message: "NEW was created" });
    t.match(await post("/next", { prefix: "NEW" }), { counter: 4711 });

    await post("/batch", { prefix: "INV", count: 6 });
    const hint =
      /start applies from the next series, and INV continues with INV000007\. To continue from 4711 now, run: folio reset INV 4710 --reason/;
    t.match(await start("INV", 4711), { start: 4711, message: hint });
    const metadata = new Metadata();
    metadata.set("x-api-key", "admin-key");
    const request = UpdateConfigRequest.fromPartial({ config: { prefix: "INV", initialValue: 4711n } });
    t.match(await responseOf((done) => client.updateConfig(request, metadata, done)), { success: true, message: hint });
    metadata.set("idempotency-key", "k");
    await t.rejects(
      responseOf((done) => client.updateConfig(request, metadata, done)),
      { message: /idempotency_key/ },
    );
    await post("/reset", { prefix: "INV", new_value: 4710, reason: "the old system ended there" });
    t.match(await post("/next", { prefix: "INV" }), { counter: 4711 });
    t.notMatch(await start("INV", 5), { message: /folio reset/ }, "no reset is suggested if it would repeat numbers");
    t.notMatch(await post("/config/INV", { description: "x" }), { message: /start/ });

    await post("/config/DN", { scope: "site", format_template: "DN-{SITE}-{SEQ:4}" });
    await post("/next", { prefix: "DN", site: "HQ" });
    t.match(await start("DN", 4711), { message: /folio reset DN 4710 --site NAME/ });
  },
);
