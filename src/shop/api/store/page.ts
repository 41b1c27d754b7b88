import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { RestApp } from "../../../api/rest/types.js";

/** The files that src/shop/console/store is built into. */
const FILES = [
  { path: "/", file: "store.html", type: "text/html; charset=utf-8" },
  { path: "/store.js", file: "store.js", type: "text/javascript; charset=utf-8" },
  { path: "/store.css", file: "store.css", type: "text/css; charset=utf-8" },
] as const;

const POLICY =
  "default-src 'none'; base-uri 'none'; connect-src 'self'; form-action 'none'; frame-ancestors 'none'; img-src data:; " +
  "script-src 'self'; style-src 'self'";

/** The store's page, which calls nothing but the store that it came from. */
export function storePage(app: RestApp): void {
  for (const { path, file, type } of FILES) {
    const content = readFileSync(fileURLToPath(import.meta.resolve(`#console/${file}`)));
    app.get(path, { schema: { hide: true } }, async (_request, reply) => {
      reply.headers({
        "content-type": type,
        "cache-control": "no-cache",
        "content-security-policy": POLICY,
        "referrer-policy": "no-referrer",
        "x-content-type-options": "nosniff",
      });
      return content;
    });
  }
}
