// Builds the examples for Django and Go. test/clients/prisma.ts builds the one for Prisma.

import { cpSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { type Command, outputOf, succeeds } from "../../clients/language.js";
import { skipUnless } from "../../support/probes.js";
import { exampleOf, root } from "../page.js";
import type { Books } from "./books.js";

const PYTHON = "/usr/bin/python3";
const DEBIAN_GO = "/usr/share/gocode";

export const withoutDjango = skipUnless(
  succeeds(`${PYTHON} -c 'import django, psycopg2, grpc'`),
  "needs Django (Debian: python3-django python3-psycopg2 python3-grpcio)",
);
export const withoutGo = skipUnless(
  succeeds(`go version && cd ${DEBIAN_GO}/src && ls github.com/lib/pq google.golang.org/grpc`),
  "needs Go (Debian: golang-go golang-google-grpc-dev golang-github-lib-pq-dev)",
);

/** @param parameters those of django_app.py: "timer", or none for its own tests */
export function djangoApp(t: Test, books: Books, ...parameters: readonly string[]): Command {
  const models = exampleOf("number_afterwards.py").replace(/127\.0\.0\.1:909\d/g, books.cluster.grpc(1));
  const env = { PYTHONPATH: `${t.testdir({ shop: { "models.py": models } })}:${join(root, "clients/python/src")}` };
  return { program: PYTHON, parameters: ["-B", join(root, "test/docs/afterwards/django_app.py"), ...parameters], env };
}

export async function goTimer({ folder: cwd, cluster }: Books): Promise<Command> {
  cpSync(join(root, "clients/go"), join(cwd, "src/folio-numbers/folio"), { recursive: true });
  cpSync(join(root, "docs/examples/number_afterwards.go"), join(cwd, "src/invoices/invoices.go"));
  cpSync(join(root, "test/docs/afterwards/timer.go"), join(cwd, "timer.go"));
  const env = { GO111MODULE: "off", GOFLAGS: "", GOPATH: `${cwd}:${DEBIAN_GO}` };
  await outputOf({ program: "go", parameters: ["build", "timer.go"], cwd, env });
  return { program: join(cwd, "timer"), parameters: [cluster.grpc(1)] };
}
