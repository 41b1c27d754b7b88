import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { yearsAgo } from "../support/clock.js";
import type { Certificate } from "./faulty-proxy.js";
import type { Behaviour } from "./run.js";

// Both today's clients and the last release's run the behaviours of clients/behaviours.yaml.

/** The years 2025 and 2026 stand for the last two years, also in a released file, which can't be edited. */
export function parseBehaviours(text: string): Behaviour[] {
  const current = text.replaceAll(/\b202[56]\b/g, (year) => String(yearsAgo(2027 - Number(year))));
  return parse(current, expandEach).map(withTimeForImports);
}

/** On a busy machine, an import of a thousand numbers can take longer than the clients' default deadline. */
function withTimeForImports(behaviour: Behaviour): Behaviour {
  if (!behaviour.steps.some((step) => "import_numbers" in step)) return behaviour;
  const steps = behaviour.steps.map((step) =>
    "client" in step ? { ...step, client: { deadline_ms: WAIT_MS, ...Object(step["client"]) } } : step,
  );
  return { ...behaviour, steps };
}

/** Replaces each list item that has `each: [first, last]` with one for every counter. */
function expandEach(_key: unknown, value: unknown): unknown {
  if (!Array.isArray(value) || !value.some((item) => item?.each)) return value;
  return value.flatMap(({ each: [first, last] = [0, 0], ...item }) =>
    Array.from({ length: last - first + 1 }, (_, index) =>
      JSON.parse(JSON.stringify(item).replace("#", first + index)),
    ),
  );
}

/** @param variant the name of one of the language's drivers, such as asyncio */
export function appliesTo({ not_in = "", only_in }: Behaviour, language: string, variant = language): boolean {
  return (only_in ?? language) === language && !not_in.split(" ").some((one) => one === language || one === variant);
}

export function selfSigned(folder: string): Certificate {
  const [cert, key] = [join(folder, "cert.pem"), join(folder, "key.pem")];
  const asked = "req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost".split(" ");
  const names = ["-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1"];
  const { status, stderr } = spawnSync("openssl", [...asked, ...names, "-keyout", key, "-out", cert], {
    timeout: WAIT_MS,
  });
  if (status !== 0) throw new Error(`openssl made no certificate: ${stderr}`);
  return { cert: readFileSync(cert, "utf8"), key: readFileSync(key, "utf8") };
}
