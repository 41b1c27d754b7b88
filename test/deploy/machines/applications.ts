import { spawn } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { go } from "../../clients/go.js";
import { outputOf } from "../../clients/language.js";
import { until } from "../../cluster/harness/wait.js";
import { root } from "../../docs/page.js";
import type { Machine } from "./machine.js";
import { file } from "./site.js";

// Programs that draw from the workstation, each with its client's default retries. They print one line per draw, stop
// when the file `stop` appears, and exit at the first error.

const DRAWS_MAX = 10_000;

const TYPESCRIPT = `import { existsSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { folio } from "./connect.mjs";

for (let n = 0; n < ${DRAWS_MAX} && !existsSync("stop"); n++) {
  console.log((await folio.next("TEST", { documentRef: "TypeScript-" + n })).fullNumber);
  await pause(200);
}
folio.close();
`;

const PYTHON = `import os, time
from folio_numbers import FolioClient, TlsOptions

tls = TlsOptions(ca=open("certs/ca.crt", "rb").read())
with FolioClient(["10.0.0.2:9090", "10.0.0.3:9090", "10.0.0.1:9090"], api_key=os.environ["BILLING_KEY"], tls=tls) as folio:
    for n in range(${DRAWS_MAX}):
        if os.path.exists("stop"):
            break
        print(folio.next("TEST", document_ref=f"Python-{n}").full_number, flush=True)
        time.sleep(0.2)
`;

const GO = `package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"log"
	"os"
	"time"

	"folio-numbers/folio"
)

func main() {
	addresses := []string{"10.0.0.3:9090", "10.0.0.1:9090", "10.0.0.2:9090"}
	client, err := folio.New(folio.Options{Addresses: addresses, APIKey: os.Getenv("BILLING_KEY"), TLS: &tls.Config{}})
	if err != nil {
		log.Fatal(err)
	}
	for n := 0; n < ${DRAWS_MAX}; n++ {
		if _, err := os.Stat("stop"); err == nil {
			return
		}
		drawn, err := client.Next(context.Background(), "TEST", folio.DrawOptions{DocumentRef: fmt.Sprint("Go-", n)})
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(drawn.FullNumber)
		time.Sleep(200 * time.Millisecond)
	}
}
`;

const COMMANDS = {
  TypeScript: "node draw.mjs",
  Python: "python3 draw.py",
  Go: "SSL_CERT_FILE=certs/ca.crt ./draw",
  // Unlike the others, this one makes a new connection for each draw.
  shell: `for n in $(seq 0 ${DRAWS_MAX}); do
    [ ! -e stop ] || break
    FOLIO_API_KEY=$BILLING_KEY folio next TEST --document-ref shell-$n --plain
    sleep 3
  done`,
};

interface Application {
  readonly name: string;
  /** Its lines of output. For this file's programs, line N is the number of the document NAME-N. */
  readonly numbers: string[];
  errors: string;
  /** undefined while it runs. */
  exitCode?: number | null;
}

/** Runs a script in the background, with the application's key in BILLING_KEY. */
export function start(workstation: Machine, name: string, script: string): Application {
  const key = "export BILLING_KEY=$(sed -n 's/^billing: //p' folio-config/client-keys)";
  const { program, parameters, env } = workstation.command(`${key}\n${script}`);
  const child = spawn(program, parameters, { env });
  const application: Application = { name, numbers: [], errors: "" };
  createInterface(child.stdout).on("line", (line) => application.numbers.push(line));
  child.stderr.on("data", (chunk) => {
    application.errors += chunk;
  });
  child.on("close", (code) => {
    application.exitCode = code;
  });
  return application;
}

/** Saves the page's module that creates a client as `connect.mjs`. */
export async function installClient(workstation: Machine): Promise<void> {
  writeFileSync(join(workstation.home, "connect.mjs"), file("ts", /FolioClient/));
  await workstation.run("ln -sf /usr/local/lib/node_modules .");
}

export async function startApplications(workstation: Machine) {
  const at = (name: string) => join(workstation.home, name);
  await installClient(workstation);
  writeFileSync(at("draw.mjs"), TYPESCRIPT);
  writeFileSync(at("draw.py"), PYTHON);
  cpSync(join(root, "clients/python/src"), workstation.home, { recursive: true });
  const goRun = await (await go.install(at("go"))).example(GO);
  await outputOf({ ...goRun, parameters: ["build", "-o", at("draw"), ...goRun.parameters.slice(1)] });
  const all = Object.entries(COMMANDS).map(([name, script]) => start(workstation, name, script));
  return {
    /** Waits for another draw of each program. @returns the errors of those that have exited instead */
    async failures(): Promise<readonly string[]> {
      const waits = all.map((one) => {
        const before = one.numbers.length;
        return until(() => one.exitCode !== undefined || one.numbers.length > before);
      });
      await Promise.all(waits);
      return all.filter(({ exitCode }) => exitCode !== undefined).map(({ name, errors }) => `${name}: ${errors}`);
    },
    async stop(): Promise<readonly Application[]> {
      writeFileSync(at("stop"), "");
      await until(() => all.every(({ exitCode }) => exitCode !== undefined));
      return all;
    },
  };
}
