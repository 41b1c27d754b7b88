import t from "tap";
import { Type } from "typebox";
import {
  ignoredFieldLog,
  lostChanges,
  unknownFieldCheck,
  withUnknownFields,
} from "../../../../src/server/api/schema/unknown-fields.js";

/**
 * The legacy routes ignore unknown fields, unless they look like mistakes. `older` has the hints for those routes:
 * `synonyms` are names that callers confuse, and `instead` says why a field is rejected. `sentBack` lists response
 * fields that a caller may echo.
 */
const item = () =>
  withUnknownFields(Type.Object({ productId: Type.String(), delta: Type.Integer() }), {
    older: { synonyms: ["quantity delta"] },
  });
const schema = withUnknownFields(
  Type.Object({ storeId: Type.String(), age: Type.Integer(), updates: Type.Array(item()) }),
  {
    older: { instead: { email: "the e-mail address of a user cannot be changed" } },
    sentBack: ["id"],
  },
);

function refusals(value: unknown): { readonly messages: readonly string[]; readonly ignored: readonly string[] } {
  const ignored: string[] = [];
  const errors = unknownFieldCheck(schema, (field) => ignored.push(field))(value);
  return { messages: errors.map(({ message }) => message), ignored };
}

t.test("a misspelled field is rejected with an error that names it", async (t) => {
  t.same(refusals({ store_id: "s1", StoreId: "s1", stroeId: "s1" }).messages, [
    "store_id is not a field of this request: did you mean storeId?",
    "StoreId is not a field of this request: did you mean storeId?",
    "stroeId is not a field of this request: did you mean storeId?",
  ]);
  t.same(refusals({ updates: [{ delta: 1 }, { quantity: -2 }] }).messages, [
    "updates[1].quantity is not a field of this request: did you mean delta?",
  ]);
  t.same(refusals({ email: "a@b.example" }).messages, [
    "email is not a field of this request: the e-mail address of a user cannot be changed",
  ]);
});

t.test(
  "unknown fields are accepted unless they look like typos, and so are unchanged fields copied from a response",
  async (t) => {
    t.same(refusals({ id: 4, colour: "red", sage: 1, updates: [{ note: "a" }, { note: "b" }] }), {
      messages: [],
      ignored: ["colour", "sage", "updates[].note"],
    });
    t.same(refusals("text"), { messages: [], ignored: [] });
  },
);

t.test("both the number of unknown fields and the number of errors about them are limited", async (t) => {
  const many = Object.fromEntries(Array.from({ length: 5000 }, (_, place) => [`field${place}`, 1]));
  t.same(refusals(many).messages, ["the request has more than 1000 unknown fields"]);
  const errors = unknownFieldCheck(Type.Object({ age: Type.Integer() }), (field) => t.fail(field), {
    rejects: () => true,
  })(many);
  t.match([errors.length, errors[0]], [10, { field: "field0", expected: "one of age" }]);
});

t.test(
  "an update that includes read-only fields is rejected only if their values differ from the stored record",
  async (t) => {
    const stored = { id: 4, tags: ["a"], name: "Ada" };
    t.same(lostChanges({ id: 4, tags: ["a"], name: "Eve" }, stored, ["id", "tags"]), []);
    t.match(lostChanges({ id: 5, tags: ["b"] }, stored, ["id", "tags"]), [{ field: "id" }, { field: "tags" }]);
  },
);

t.test("each ignored field is logged once per route", async (t) => {
  const logged: object[] = [];
  const log = ignoredFieldLog({ info: (entry: object) => logged.push(entry) });
  for (const field of ["colour", "colour", "size"]) log("POST /orders")(field);
  log("PUT /orders/:id")("colour");
  t.match(logged, [{ field: "colour" }, { field: "size" }, { call: "PUT /orders/:id", field: "colour" }]);
  t.equal(logged.length, 3);
});
