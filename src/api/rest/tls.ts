import { type CallerSecurity, secureServer } from "../../lib/tls/tls-server.js";
import type { RestApp } from "./types.js";

/** Before it listens. @param tls undefined: its callers connect without */
export function speakTls(app: RestApp, tls: CallerSecurity | undefined): void {
  if (tls === undefined) return;
  const secure = secureServer(app.server, tls);
  app.addHook("preClose", async () => secure.close());
}
