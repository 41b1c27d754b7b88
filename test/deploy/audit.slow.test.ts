import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { promisify } from "node:util";
import { gunzipSync } from "node:zlib";
import t from "tap";
import { once, WAIT_MS } from "../cluster/harness/wait.js";
import { ROOT } from "../runner/files.js";

const ADVISORY = { id: 1, title: "A planted flaw", url: "", severity: "high", vulnerable_versions: "*" };

t.test("the audit covers every bundled library, and fails for a flaw in Swagger UI", async (t) => {
  let asked: Readonly<Record<string, readonly string[]>> = {};
  const registry = createServer((request, response) => {
    void buffer(request).then((body) => {
      if (request.method !== "POST") return response.end(JSON.stringify({ name: "swagger-ui-dist", versions: {} }));
      asked = JSON.parse(gunzipSync(body).toString());
      return response.end(JSON.stringify({ "swagger-ui-dist": [ADVISORY] }));
    });
  });
  await once(registry.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => registry.close());
  const env = {
    PATH: process.env["PATH"],
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
    npm_config_noproxy: "127.0.0.1",
    npm_config_cache: t.testdir(),
    npm_config_update_notifier: "false",
  };

  const audit = promisify(execFile)(process.execPath, ["scripts/audit.mjs"], { cwd: ROOT, env, timeout: 2 * WAIT_MS });
  await t.rejects(audit, { code: 1, stdout: /swagger-ui-dist.*A planted flaw/s });
  const licences = readFileSync(join(ROOT, "dist/bin/folio/LICENSES.txt"), "utf8");
  const bundled = [...licences.matchAll(/^-{80}\n\n(\S+) (\d\S+) \(/gm)];
  t.ok(bundled.length > 50);
  t.same(
    bundled.filter(([, name = "", version = ""]) => !asked[name]?.includes(version)).map(([, name]) => name),
    [],
  );
});
