import type { FastifySwaggerUiOptions } from "@fastify/swagger-ui";

/** How /swagger looks, and how its copy of the OpenAPI document differs from /openapi.json. */

/** Everything comes from this node. No upgrade-insecure-requests: nodes speak plain HTTP. */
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

interface Document {
  readonly tags?: readonly object[];
  readonly paths?: Readonly<Record<string, object>>;
}

/** @param olderPaths the paths that only exist for an older service's programs */
export function pageOptions(olderPaths?: RegExp): FastifySwaggerUiOptions {
  return {
    routePrefix: "/swagger",
    staticCSP: POLICY,
    theme: {
      title: "Folio API",
      favicon: [{ filename: "icon.svg", rel: "icon", sizes: "any", type: "image/svg+xml", content: ICON }],
    },
    uiConfig: {
      validatorUrl: null,
      // The default layout adds a bar with Fastify's logo.
      layout: "BaseLayout",
      // Runs in the browser. Generators name classes after tags, so the URL that the page links to keeps them.
      requestInterceptor: (request) => (request["loadSpec"] ? { ...request, url: `${request["url"]}?page` } : request),
    },
    transformSpecificationClone: false,
    transformSpecification: (document, { query }) =>
      olderPaths !== undefined && "page" in Object(query) ? withOlderLast(document, olderPaths) : document,
  };
}

function withOlderLast({ tags = [], paths = {}, ...document }: Document, olderPaths: RegExp) {
  const retagged = (methods: object) =>
    Object.fromEntries(Object.entries(methods).map(([method, one]) => [method, { ...one, tags: [OLDER_TAG.name] }]));
  const grouped = Object.entries(paths).map(([path, item]) => [path, olderPaths.test(path) ? retagged(item) : item]);
  // Swagger UI puts undeclared tags after all declared ones.
  const declared = new Set(tags.map((tag) => Object(tag).name));
  const used = Object.values(paths).flatMap((item) => Object.values(item).flatMap((one) => one.tags ?? ["default"]));
  const undeclared = [...new Set(used)].filter((name) => !declared.has(name)).map((name) => ({ name }));
  return { ...document, tags: [...tags, ...undeclared, OLDER_TAG], paths: Object.fromEntries(grouped) };
}
