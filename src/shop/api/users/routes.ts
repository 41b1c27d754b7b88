import type { IncomingHttpHeaders } from "node:http";
import type { FastifyReply } from "fastify";
import { Type } from "typebox";
import { requireIfMatch, versionTag } from "../../../api/rest/etag.js";
import type { RestApp } from "../../../api/rest/types.js";
import { invalidFields, Problem } from "../../../api/schema/problem.js";
import { withUnknownFields } from "../../../api/schema/unknown-fields.js";
import { unknownAmong } from "../../../api/schema/validator.js";
import type { Outcome } from "../../domain/orders/outcome.js";
import type { User } from "../../domain/orders/state.js";
import { versionOf } from "../../domain/orders/users.js";
import type { OrdersPort } from "../orders/backend.js";
import type { Dialect } from "../orders/dialects.js";
import { seenVersion, versionHeaders } from "../orders/order-response.js";
import { requireSentBack, requireStart, strayRules } from "../orders/read-only-fields.js";
import { RESPONSES, userResponses } from "../orders/responses.js";
import { sendData } from "../wire/envelope.js";
import { accepted } from "../wire/errors.js";
import { described, dialectFields, idParams, noQuery } from "../wire/field-schemas.js";
import { cursorQuery, sendCursorPage, windowOf } from "../wire/paging.js";
import { authorOf, routesOf } from "../wire/route-options.js";

const name = () => described(Type.String({ minLength: 2, maxLength: 100 }), "a text of 2 to 100 characters");
const age = () => described(Type.Integer({ minimum: 1, maximum: 150 }), "a whole number from 1 to 150");
const email = () =>
  described(Type.String({ pattern: "^[^\\s@]+@[^\\s@]+\\.[^\\s@]+$", maxLength: 254 }), "an e-mail address");

const newUser = () =>
  Type.Object(
    { email: email(), name: name(), age: age() },
    { examples: [{ email: "ada@example.com", name: "Ada Lovelace", age: 36 }] },
  );
const search = Type.Optional(described(Type.String({ maxLength: 254 }), "a part of a name or an e-mail address"));

export function userRoutes(app: RestApp, orders: OrdersPort, dialect: Dialect): void {
  const answers = userResponses(dialect);
  const send = (reply: FastifyReply, status: number, user: User): FastifyReply =>
    sendData(reply.header("etag", versionTag(versionOf(user))), status, dialect.user(user));
  const existing = async (id: number): Promise<User> => {
    const user = await orders.user(id);
    if (user === undefined) throw new Problem("NOT_FOUND", `there is no user ${id}`);
    return user;
  };
  const versionMeant = (headers: IncomingHttpHeaders, id: number) =>
    seenVersion(headers, async () => versionOf(await existing(id)));
  const strays = strayRules("user", dialect);
  const route = routesOf("users");
  app.post(
    "/users",
    route("createUser", "Create a user", { body: withUnknownFields(newUser(), strays.created) }, answers.created),
    async (request, reply) => {
      const { email, name, age } = request.body;
      requireStart(request.body, { id: undefined, ...dialect.starts.user });
      const outcome = await orders.change({ $case: "createUser", value: { email, name, age } }, authorOf(request));
      return send(reply, 201, userOf(outcome));
    },
  );
  const listQuery = Type.Object({ ...cursorQuery, search, ...dialectFields(dialect.fields.userQuery) });
  app.get(
    "/users",
    route("listUsers", "List users, newest first", { querystring: listQuery }, answers.all),
    async (request, reply) => {
      const { query } = request;
      const filter = {
        search: query.search,
        active: dialect.activeIn(query),
        deleted: dialect.asksForDeleted(query),
      };
      return sendCursorPage(reply, query, await orders.users(filter, windowOf(query)), dialect.user);
    },
  );
  const one = { params: idParams, headers: versionHeaders };
  app.get("/users/:id", route("getUser", "One user", one, answers.one), async (request, reply) => {
    const user = await existing(Number(request.params.id));
    requireIfMatch(versionOf(user), request.headers);
    return send(reply, 200, user);
  });
  const changedUser = Type.Object({
    name: Type.Optional(name()),
    age: Type.Optional(age()),
    ...dialectFields(dialect.fields.changedUser),
  });
  const changing = { ...one, body: withUnknownFields(changedUser, strays.changed) };
  app.put("/users/:id", route("changeUser", "Change a user", changing, answers.one), async (request, reply) => {
    const { name, age } = request.body;
    const id = Number(request.params.id);
    await requireSentBack("user", request.body, async () => dialect.user(await existing(id)));
    const revision = await versionMeant(request.headers, id);
    const value = { id, name, age, active: dialect.activeIn(request.body), revision };
    return send(reply, 200, userOf(await orders.change({ $case: "changeUser", value }, authorOf(request))));
  });
  const restoring = route("restoreUser", "Take a deleted user back", { params: idParams, ...noQuery }, answers.one);
  app.post("/users/:id/restore", restoring, async (request, reply) => {
    const [field] = Object.keys(request.body ?? {});
    if (field !== undefined) throw invalidFields([unknownAmong(field, [], undefined)]);
    const value = { id: Number(request.params.id) };
    return send(reply, 200, userOf(await orders.change({ $case: "restoreUser", value }, authorOf(request))));
  });
  const deleting = route("deleteUser", "Delete a user: the address stays taken", one, RESPONSES.message);
  app.delete("/users/:id", deleting, async (request, reply) => {
    const id = Number(request.params.id);
    const revision = await versionMeant(request.headers, id);
    accepted(await orders.change({ $case: "deleteUser", value: { id, revision } }, authorOf(request)));
    return sendData(reply, 200, { message: "User deleted successfully" });
  });
}

/** @throws Problem if the command was refused */
function userOf(outcome: Outcome): User {
  const { user } = accepted(outcome);
  if (user === undefined) throw new Error("a command for a user ends with one");
  return user;
}
