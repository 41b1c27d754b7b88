import type { TSchema } from "typebox";
import { propertiesOf } from "../../../lib/properties.js";
import type { Dialect } from "../../../server/api/rest/route.js";
import type { RestApp } from "../../../server/api/rest/types.js";
import { rejectBodyFieldsInQuery, withoutNulls } from "../../../server/api/rest/validator.js";
import { type FieldError, Problem } from "../../../server/api/schema/problem.js";
import { handleErrors, isUnavailable, type ProblemWriter, type Reporting } from "./errors.js";
import { kindsOf } from "./field-schemas.js";
import { ignoredFields, lenientValidator } from "./unknown-fields.js";

/** Makes this scope's routes validate, respond and fail as the older services for users and orders did. */
export function useEnvelopes(app: RestApp, reporting: Reporting): void {
  rejectBodyFieldsInQuery(app);
  const compile = lenientValidator(reporting.logger, joinErrors);
  app.setValidatorCompiler<TSchema>((route) => {
    // A body may have two forms (`eitherBody`), such as an order with or without `lines`. The first field of the
    // special form decides which schema validates it.
    const kinds = kindsOf(route.schema);
    if (kinds === undefined) return compile(route);
    const [special, usual] = kinds;
    const [checkSpecial, checkUsual] = [compile({ ...route, schema: special }), compile({ ...route, schema: usual })];
    const [field = ""] = Object.keys(special.properties);
    return (body: unknown) => {
      // A generated client has one class for both forms, and sends null for the fields of the other.
      const value = withoutNulls(body, route.schema);
      const result = (propertiesOf(value)[field] === undefined ? checkUsual : checkSpecial)(value);
      return result === true ? { value } : result;
    };
  });
  // Serialize with JSON.stringify, so that fields keep the handler's order. Fastify would use the schema's order.
  app.setSerializerCompiler(() => (response) => JSON.stringify(response));
  handleErrors(app, reporting, sendError);
}

/** Joins field errors into one message, since an envelope has no list of errors. */
function joinErrors(invalid: readonly FieldError[], unknown: readonly FieldError[]): Problem {
  const expectations = invalid.map(({ field, expected }) => `${field || "body"}: expected ${expected}`);
  return new Problem("VALIDATION_ERROR", [...expectations, ...unknown.map(({ message }) => message)].join("; "));
}

/** A page of a list. */
export class Paged {
  constructor(
    readonly data: readonly object[],
    readonly meta: object,
  ) {}
}

/**
 * Wraps a result in an envelope, `{ success: true, data }`, as the older user and order services did. Folio's own stock
 * routes use the same format.
 */
export const ENVELOPE: Dialect = {
  send: (reply, result) => {
    const ignored = ignoredFields(reply.request);
    const content = result instanceof Paged ? result : { data: result };
    return reply.send({ success: true, ...content, ...(ignored.length > 0 && { ignored_fields: ignored }) });
  },
};

/** Sends an error as `{ success: false, error }`, with the older services' status and code where those differ. */
const sendError: ProblemWriter = (reply, problem, origin) => {
  const { message } = problem;
  const send = (status: number, code: string) => reply.code(status).send({ success: false, error: { code, message } });
  if (origin === "parser") return send(400, "BAD_REQUEST");
  if (isUnavailable(problem)) return send(503, "SERVICE_UNAVAILABLE");
  if (problem.code === "UNAUTHENTICATED") return send(401, "UNAUTHORIZED");
  if (problem.code === "IDEMPOTENCY_MISMATCH") return send(409, "CONFLICT");
  return send(problem.status, problem.older.code ?? problem.code);
};
