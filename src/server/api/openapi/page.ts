import type { FastifySwaggerUiOptions } from "@fastify/swagger-ui";
import type { FastifyRequest } from "fastify";
import { propertiesOf } from "../../../lib/properties.js";

// How /swagger looks, and how its copy of the OpenAPI document differs from /openapi.json.

/**
 * The page's Content-Security-Policy: it loads only from this node. upgrade-insecure-requests is left out, because a
 * node without TLS serves plain HTTP.
 */
const POLICY = {
  "default-src": "'self'",
  "base-uri": "'self'",
  "frame-ancestors": "'self'",
  "img-src": "'self' data:",
  "object-src": "'none'",
  "script-src": "'self'",
  "style-src": "'self' 'unsafe-inline'",
};

const ICON =
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><rect width="32" height="32" rx="7" fill="#0f6b52"/><path d="M10 8h12v3.4H14v3.7h7v3.3h-7V25h-4z" fill="#fff"/></svg>';

const OLDER_TAG = {
  name: "older services",
  description:
    "For programs written for the services that Folio replaces: the counter service, and the numbering service for several sites. New programs should use the calls above",
};

const THIS_NODE = "The node that serves this page";

/**
 * The path under which a proxy serves this node, such as "/folio", or "". Any caller may send the header: like Host, it
 * only changes that caller's own response, and it can't name another host.
 */
export function pathPrefix({ headers }: FastifyRequest): string {
  return /^((?:\/[\w.~%-]+)+)\/?$/.exec(String(headers["x-forwarded-prefix"]))?.[1] ?? "";
}

interface Document {
  readonly tags?: readonly object[];
  readonly paths?: Readonly<Record<string, object>>;
}

/** @param olderPaths the paths that only exist for an older service's programs */
export function pageOptions(olderPaths?: RegExp): FastifySwaggerUiOptions {
  return {
    routePrefix: "/swagger",
    // Relative links to the page's files also work under a proxy's path prefix.
    indexPrefix: ".",
    staticCSP: POLICY,
    theme: {
      title: "Folio API",
      favicon: [{ filename: "icon.svg", rel: "icon", sizes: "any", type: "image/svg+xml", content: ICON }],
    },
    uiConfig: {
      validatorUrl: null,
      // The default layout adds a bar with Fastify's logo.
      layout: "BaseLayout",
      // Folds away the long list of named schemas. Each call shows its own.
      defaultModelsExpandDepth: 0,
      // Runs in the browser, and adds `?page` to get the copy with the legacy routes under their own tag. The URL that
      // the page links to keeps the original tags, because client generators name classes after them.
      requestInterceptor: (request) => (request["loadSpec"] ? { ...request, url: `${request["url"]}?page` } : request),
    },
    transformSpecificationClone: false,
    transformSpecification: (document, request) => {
      const isPage = "page" in propertiesOf(request.query);
      // The browser resolves ".." against /swagger/json. Behind a proxy that serves the node under /folio, "Try it out"
      // therefore calls /folio/api/v1/…, even if the proxy doesn't tell the node about that prefix.
      const servers = [{ url: isPage ? ".." : pathPrefix(request) || "/", description: THIS_NODE }];
      return { ...(isPage && olderPaths !== undefined ? withOlderLast(document, olderPaths) : document), servers };
    },
  };
}

/** Moves the older services' routes under their own tag, which the page shows last. */
function withOlderLast({ tags = [], paths = {}, ...document }: Document, olderPaths: RegExp) {
  const retagged = (methods: object) =>
    Object.fromEntries(Object.entries(methods).map(([method, one]) => [method, { ...one, tags: [OLDER_TAG.name] }]));
  const grouped = Object.entries(paths).map(([path, item]) => [path, olderPaths.test(path) ? retagged(item) : item]);
  // Swagger UI puts undeclared tags after all declared ones.
  const declared = new Set(tags.map((tag) => propertiesOf(tag)["name"]));
  const used = Object.values(paths).flatMap((item) => Object.values(item).flatMap((one) => one.tags ?? ["default"]));
  const undeclared = [...new Set(used)].filter((name) => !declared.has(name)).map((name) => ({ name }));
  return { ...document, tags: [...tags, ...undeclared, OLDER_TAG], paths: Object.fromEntries(grouped) };
}
