import t from "tap";
import { Type } from "typebox";
import { createPluginApp, describe } from "../../../../src/server/api/plugin-app.js";
import { recordResponses } from "./documented-responses.js";

const JSON_TYPE = "application/json";

for (const [status, type, body, fault] of [
  [200, JSON_TYPE, "{}", /required properties counter/],
  [200, JSON_TYPE, '{"counter":"1"}', /\/counter must be integer/],
  [200, JSON_TYPE, '{"counter":1,"other":2}', /\/other isn't described/],
  [200, "text/html", "<p>", /the type text\/html isn't listed/],
  [201, JSON_TYPE, '{"counter":1}', /the status isn't listed/],
  [401, JSON_TYPE, "{}", /required properties code/],
] as const) {
  t.test(`a test fails if its server sends ${status} ${body} against its OpenAPI document`, async (t) => {
    const app = createPluginApp({ idleTimeoutMs: 1000, notFound: "" });
    t.teardown(() => app.close());
    await describe(app, { title: "A", version: "1", fault: Type.Object({ code: Type.String() }) });
    const schema: object = { response: { 200: Type.Object({ counter: Type.Integer() }) } };
    app.get("/next", { schema }, (_request, reply) => reply.code(status).type(type).send(body));
    const check = recordResponses(app, "sample");
    await app.inject({ url: "/next" });
    t.throws(check, fault);
  });
}
