import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";
import { isInstalled } from "../../bench/lib/child.js";
import { ServerProcess } from "../../bench/systems/server-process.js";
import { freePorts } from "../../cluster/free-ports.js";
import { skipUnless } from "./probes.js";

const HOST = "127.0.0.1";
/** Debian's /usr/sbin is only on root's PATH. */
const program = ["nginx", "/usr/sbin/nginx"].find(isInstalled);

/** Two free loopback addresses, as `host:port`, for the configuration's `listen` lines. */
export interface NginxAddresses {
  readonly rest: string;
  readonly grpc: string;
}

/** The `skip` option for tests that need nginx. */
export function withoutNginx(): string | false {
  return skipUnless(program !== undefined, "needs nginx (Debian: nginx)");
}

/**
 * Starts nginx on loopback, until the test ends. Everything but its files' locations keeps nginx's defaults.
 * @param configure returns the contents of the `http` block, such as `server { listen ${rest}; … }`
 */
export async function nginx(t: Test, configure: (addresses: NginxAddresses) => string): Promise<NginxAddresses> {
  const ports = (await freePorts(1, HOST))(1);
  const addresses = { rest: `${HOST}:${ports.rest}`, grpc: `${HOST}:${ports.grpc}` };
  const folder = mkdtempSync(join(tmpdir(), "folio-nginx-"));
  const settings = [
    // One process, so that killing it leaves no worker behind.
    "daemon off; master_process off;",
    "pid nginx.pid; error_log stderr notice;",
    "events {}",
    "http {",
    "access_log off;",
    ...["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${kind};`),
    configure(addresses),
    "}",
  ];
  writeFileSync(join(folder, "nginx.conf"), settings.join("\n"));
  const server = new ServerProcess(program ?? "nginx", ["-p", folder, "-c", "nginx.conf", "-e", "stderr"]);
  t.teardown(async () => {
    await server.stop("SIGKILL");
    rmSync(folder, { recursive: true, force: true });
  });
  // nginx logs its event method after it has opened its ports.
  await server.waitForOutput("event method");
  return addresses;
}
