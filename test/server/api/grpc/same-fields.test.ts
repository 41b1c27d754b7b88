import t from "tap";
import { Type } from "typebox";
import { createDependencies } from "../../../../src/server/api/endpoint/context.js";
import type { Endpoint } from "../../../../src/server/api/endpoint/endpoint.js";
import { endpointRpc } from "../../../../src/server/api/grpc/endpoint-rpc.js";
import { sequenceRpcs } from "../../../../src/server/api/grpc-service.js";
import { NUMBER_DOCUMENTS_RPC } from "../../../../src/server/api/numbers/documents.js";
import { DRAW_RPC_REQUESTS } from "../../../../src/server/api/numbers/draw.js";
import { drawProperties } from "../../../../src/server/api/numbers/draw-schemas.js";
import { LIST_CLOSINGS } from "../../../../src/server/api/periods/list.js";
import { ScriptedBackend } from "../harness/rest.js";

const dependencies = createDependencies(new ScriptedBackend(), Object());

t.test("a node doesn't start if a list's items have other fields in their schema than in their message", async (t) => {
  const start = (item: Parameters<typeof Type.Object>[0]) => () => {
    const request = { ...NUMBER_DOCUMENTS_RPC.request, documents: Type.Array(Type.Object(item)) };
    endpointRpc("numberDocuments", { ...NUMBER_DOCUMENTS_RPC, request } as Endpoint, dependencies);
  };
  const { site: _, ...withoutSite } = drawProperties;
  t.doesNotThrow(start(drawProperties));
  t.throws(start({ ...drawProperties, colour: Type.String() }), /only its schema has documents\.colour$/);
  t.throws(start(withoutSite), /the request of numberDocuments .* only its message has documents\.site$/);
});

t.test("a node doesn't start if a nested field of a response is missing from its message", async (t) => {
  const closing = Type.Object({ ...LIST_CLOSINGS.response.properties.closings.items.properties, note: Type.String() });
  const response = Type.Object({ ...LIST_CLOSINGS.response.properties, closings: Type.Array(closing) });
  t.throws(
    () => endpointRpc("listClosings", { ...LIST_CLOSINGS, response }, dependencies),
    /the response of listClosings .* only its schema has closings\.note$/,
  );
});

t.test("a node doesn't start if a draw's schema has a field that its message lacks", async (t) => {
  for (const [name, request] of Object.entries(DRAW_RPC_REQUESTS)) {
    Object.assign(request, { colour: Type.String() });
    const start = () => sequenceRpcs(Object({ backend: new ScriptedBackend() }));
    t.throws(start, new RegExp(`the request of ${name} .* only its schema has colour$`));
    Reflect.deleteProperty(request, "colour");
  }
});
