import type { FastifyReply } from "fastify";
import { Type } from "typebox";
import { propertiesOf } from "../../../lib/properties.js";
import { ANONYMOUS } from "../auth/api-keys.js";
import type { KeyTokens } from "../auth/token-issuer.js";
import { readClientCredentials } from "../rest/hooks/auth.js";
import type { RestApp } from "../rest/types.js";
import { invalidField, Problem } from "../schema/problem.js";
import { problemResponses } from "../schema/responses.js";

const FORM = "application/x-www-form-urlencoded";
const FORM_LENGTH_MAX = 4096;

const body = Type.Object(
  {
    grant_type: Type.Literal("client_credentials", { description: "The only supported grant" }),
    client_id: Type.Optional(
      Type.String({ description: "The API key's name; omit it if you send it in the Authorization header" }),
    ),
    client_secret: Type.Optional(
      Type.String({ description: "The API key; omit it if you send it in the Authorization header" }),
    ),
  },
  // Unknown parameters must be ignored (RFC 6749, 3.2).
  { additionalProperties: true, examples: [{ grant_type: "client_credentials" }] },
);
const tokenResponse = Type.Object(
  {
    access_token: Type.String(),
    token_type: Type.String(),
    expires_in: Type.Integer({ description: "The token's lifetime in seconds" }),
  },
  { examples: [{ access_token: "eyJhbGciOiJIUzI1NiJ9…", token_type: "Bearer", expires_in: 3600 }] },
);

const content = {
  "application/json": {
    schema: Type.Object(
      {
        error: Type.String({ examples: ["invalid_client"] }),
        error_description: Type.String(),
      },
      { additionalProperties: true, description: "It also has the fields of a Problem" },
    ),
  },
};

/** The OAuth error code for a problem (RFC 6749, 5.2). */
function oauthCode({ code, errors }: Problem, body: unknown): string {
  switch (code) {
    case "UNAUTHENTICATED":
      return "invalid_client";
    case "FORBIDDEN":
      return "unauthorized_client";
    case "VALIDATION_ERROR":
      return errors[0]?.field === "grant_type" && propertiesOf(body)["grant_type"] !== undefined
        ? "unsupported_grant_type"
        : "invalid_request";
    case "RATE_LIMIT_EXCEEDED":
    case "NOT_EXECUTED":
      return "temporarily_unavailable";
    case "INTERNAL_ERROR":
      return "server_error";
    default:
      return "invalid_request";
  }
}

/** Adds OAuth's `error` and `error_description` to a problem document. */
function oauthError(problem: Problem, payload: string, reply: FastifyReply): string {
  const error = oauthCode(problem, reply.request.body);
  if (error === "invalid_client") reply.header("www-authenticate", 'Basic realm="folio"');
  if (error === "unauthorized_client") reply.code(400);
  reply.header("content-type", "application/json");
  // OAuth allows only these characters in a description.
  const description = problem.message.replaceAll('"', "'").replaceAll(/[^\x20-\x5b\x5d-\x7e]/g, "?");
  return JSON.stringify({ error, error_description: description, ...JSON.parse(payload) });
}

/**
 * POST /token: the client credentials grant (RFC 6749, 4.4). It is a plain fastify route rather than one built with
 * `defineEndpoint`, because OAuth prescribes its own body and error formats.
 */
export function tokenRoute(app: RestApp, tokens: Pick<KeyTokens, "issue">): void {
  app.register((scope: RestApp, _options, done) => {
    // OAuth sends a form. JSON is accepted too, as on every route.
    scope.addContentTypeParser(FORM, { parseAs: "string", bodyLimit: FORM_LENGTH_MAX }, (_request, text, parsed) => {
      const fields = [...new URLSearchParams(String(text))];
      const names = fields.map(([name]) => name);
      const repeated = names.find((name, index) => names.indexOf(name) < index);
      if (repeated === undefined) parsed(null, Object.fromEntries(fields));
      else parsed(invalidField(repeated, "sent once"));
    });
    scope.addHook("onSend", async (request, reply, payload) => {
      const { problem } = request;
      return problem === undefined ? payload : oauthError(problem, String(payload), reply);
    });
    scope.post(
      "/token",
      {
        config: { access: "reader", takesClientCredentials: true, allowsRestrictedKeys: true },
        schema: {
          operationId: "getToken",
          tags: ["administration"],
          summary:
            "Exchange an API key for a token that is valid for one hour. Send the key's name as client_id and the key as client_secret, either in the body or with Basic authentication",
          description: "Only keys that are stored in the cluster can be exchanged, not those in a node's settings.",
          body,
          response: {
            200: tokenResponse,
            ...problemResponses,
            "4xx": { description: "An OAuth error (RFC 6749, 5.2)", content },
          },
        },
      },
      async (request, reply) => {
        const { keyId, bearer, principal, earlierPrincipals = [] } = request;
        // Otherwise a stolen token could be renewed forever.
        if (bearer !== undefined)
          throw new Problem("UNAUTHENTICATED", "a token can't be exchanged for another token: send an API key");
        if (principal === ANONYMOUS)
          throw new Problem("UNAUTHENTICATED", "this request requires an API key in client_secret");
        if (keyId === undefined) {
          throw new Problem("FORBIDDEN", "tokens can only be issued for keys created with `folio keys`");
        }
        const { names } = readClientCredentials(request);
        const known = [principal, ...earlierPrincipals].filter((name) => name !== ANONYMOUS);
        // A renamed client can keep using its former name.
        if (names.length > 0 && !names.some((name) => known.includes(name))) {
          throw new Problem("UNAUTHENTICATED", "client_id must be the name of the key's owner");
        }
        reply.header("cache-control", "no-store");
        const { token, seconds } = await tokens.issue(keyId);
        return { access_token: token, token_type: "Bearer", expires_in: seconds };
      },
    );
    done();
  });
}
