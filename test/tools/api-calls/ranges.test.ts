import t from "tap";
import { FolioError, type FolioErrorCode } from "../../../src/client/error.js";
import { type Api, callWith } from "../../../src/tools/api-calls/calls.js";
import { addRange } from "../../../src/tools/api-calls/ranges.js";
import { NumberingWorld } from "../../sequence/world.js";
import { domainBackend } from "../../server/api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../../server/api/harness/rest.js";

t.test("ranges that are added at the same time are all kept", async (t) => {
  const world = new NumberingWorld();
  world.configured("FE", { start: 1, maximum: 9 });
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  let conflicts = 0;
  const api: Api = {
    call: callWith(async ({ method, path, body: payload }, options) => {
      const headers = { ...ADMIN, ...options?.headers };
      const { body } = await call(app, { method, url: `/api/v1${path}`, headers, ...(payload && { payload }) });
      if (body["code"] === undefined) return body;
      conflicts++;
      throw new FolioError(body["code"] as FolioErrorCode, String(body["detail"]));
    }),
  };
  const add = (start: number) => addRange(api, "FE", { start, maximum: start + 9, valid_from: "", valid_until: "" });
  await Promise.all([300, 100, 200].map(add));
  const { ranges } = await api.call("getDefinition", { prefix: "FE" });
  t.same(
    ranges.map(({ start }) => start),
    [1, 100, 200, 300],
  );
  t.ok(conflicts > 0, "the calls did race");
});
