import { fastify } from "fastify";
import t from "tap";
import { Type } from "typebox";
import { respondToLongRead } from "../../../../src/server/api/rest/long-read.js";
import { responseSerializer } from "../../../../src/server/api/rest/serializer.js";
import { nullableText } from "../../../../src/server/api/schema/responses.js";
import { ScriptedBackend } from "../harness/rest.js";

t.test("long lists are serialized over several turns, and give the same response as in one piece", async (t) => {
  const list = Type.Array(Type.Object({ reason: nullableText }));
  const schema = { response: { 200: Type.Object({ description: Type.String(), gaps: list, open: list }) } };
  let turns = 0;
  let counting: NodeJS.Immediate;
  const countTurn = () => {
    turns++;
    counting = setImmediate(countTurn);
  };
  countTurn();
  t.teardown(() => clearImmediate(counting));
  const readInTurns = new Set<number>();
  const item = (_: unknown, index: number) => ({
    internal: "not in the schema",
    get reason() {
      readInTurns.add(turns);
      return index % 2 === 0 ? null : `"open":[] zurück $& ${index}`;
    },
  });
  const response = {
    open: Array.from({ length: 251 }, item),
    gaps: Array.from({ length: 1000 }, item),
    description: 'für "gaps":[]',
  };
  const app = fastify().setSerializerCompiler(responseSerializer);
  t.teardown(() => app.close());
  app.get("/whole", { schema }, async () => response);
  app.get("/sliced", { schema }, (_, reply) =>
    respondToLongRead(reply, Promise.resolve(response), new ScriptedBackend()),
  );

  const sliced = await app.inject("/sliced");
  t.equal(readInTurns.size, 6);
  const whole = await app.inject("/whole");
  t.equal(sliced.body, whole.body);
  t.equal(sliced.headers["content-type"], whole.headers["content-type"]);
});
