import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import type { FastifyPluginAsync } from "fastify";
import type { Backend } from "../backend.js";
import { memberOrigins, type Scheme } from "./hooks/cors.js";

const BUNDLES = [
  "console",
  "dashboard",
  "findings",
  "lists",
  "plot",
  "product-lists",
  "report-text",
  "samples",
  "month-end-page",
  "shop-views",
  "zip",
];

/** The build output of src/tools/console. */
const FILES = [
  { path: "", file: "index.html", type: "text/html; charset=utf-8" },
  ...BUNDLES.map((name) => ({ path: `${name}.js`, file: `${name}.js`, type: "text/javascript; charset=utf-8" })),
  ...["console.css", "plot.css"].map((file) => ({ path: file, file, type: "text/css; charset=utf-8" })),
] as const;

/**
 * The targets are relative, so that they also work under a proxy's path prefix. They have no fragment, so that the
 * browser keeps the one in the user's link. The multi-site service had its dashboard at both paths.
 */
const REDIRECTS = {
  "/": "console/",
  "/console": "console/",
  "/dashboard": "console/?page=dashboard",
  "/ha-dashboard": "console/?page=dashboard",
};

/** Serves the console at /console. Its pages load nothing from other hosts. */
export const consolePages: FastifyPluginAsync<{ readonly backend: Backend; readonly scheme: Scheme }> = async (
  app,
  { backend, scheme },
) => {
  const hidden = { schema: { hide: true } };
  for (const [path, target] of Object.entries(REDIRECTS)) {
    app.get(path, hidden, (_request, reply) => reply.redirect(target));
  }
  for (const { path, file, type } of FILES) {
    // Read on first use, not at startup: an application that bundles an embedded node doesn't have these files.
    let content: Buffer | undefined;
    app.get(`/console/${path}`, hidden, async (_request, reply) => {
      content ??= await readFile(fileURLToPath(import.meta.resolve(`#console/${file}`)));
      reply.headers({
        "content-type": type,
        "cache-control": "no-cache",
        "content-security-policy": policyFor(backend, scheme),
        "referrer-policy": "no-referrer",
        "x-content-type-options": "nosniff",
      });
      return content;
    });
  }
};

/** The page may fail over to the other members, but call no other host. */
function policyFor(backend: Backend, scheme: Scheme): string {
  const policy = {
    "default-src": "'none'",
    "base-uri": "'none'",
    "connect-src": ["'self'", ...memberOrigins(backend.cluster(), scheme)].join(" "),
    "form-action": "'none'",
    "frame-ancestors": "'none'",
    "img-src": "data:",
    "script-src": "'self'",
    "style-src": "'self' 'unsafe-inline'",
  };
  return Object.entries(policy)
    .map(([name, sources]) => `${name} ${sources}`)
    .join("; ");
}
