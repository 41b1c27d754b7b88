import t from "tap";
import { RestError } from "../../../src/client/rest/core.js";
import { isRejection } from "../../../src/tools/number-rows/rejections.js";
import { call, startTestServer } from "../../server/api/harness/rest.js";

t.test("an unknown route, field or word isn't taken for the rejection of a row", async (t) => {
  const { app } = await startTestServer(t);
  const rejects = async (path: string) => {
    const { status, body } = await call(app, { url: `/api/v1${path}` });
    return isRejection(new RestError(Object(body).code, "", {}, status, body, true));
  };
  for (const path of ["/nowhere", "/gaps/INV?nothing=1", "/audit?kind=nothing"]) t.notOk(await rejects(path), path);
  t.ok(await rejects("/gaps/INV?limit=0"), "an invalid value is a rejection");
});
