import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { ROOT } from "../runner/files.js";
import { withoutUnixProgram } from "../support/probes.js";
import { temporaryFolder } from "../support/temporary-folder.js";

t.test("the stubs aren't generated with an old protoc-gen-go", { skip: withoutUnixProgram("sh") }, async (t) => {
  const folder = temporaryFolder(t);
  const install = (name: string, script: string) =>
    writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  // These fail, so that this test can never change the stubs.
  for (const name of ["protoc", "grpc_python_plugin", "protoc-gen-go-grpc"]) install(name, "exit 1");
  // Version 1.3.5 has no --version.
  for (const script of ["exit 1", "echo protoc-gen-go v1.25.0"]) {
    install("protoc-gen-go", script);
    const options = { env: { PATH: folder }, encoding: "utf8", timeout: WAIT_MS } as const;
    const { status, stderr } = spawnSync(process.execPath, [join(ROOT, "clients/generate.mjs")], options);
    t.match({ status, stderr }, { status: 1, stderr: /^protoc-gen-go 1\.28 or later must be first on PATH/ }, script);
  }
});
