import { spawn } from "node:child_process";
import { cp, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import type { Test } from "tap";
import { adaptExample } from "../../src/tools/api-calls/snippets.js";
import { within } from "../cluster/harness/wait.js";
import { exampleOf, root } from "../docs/page.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { DOTNET_BUILD, DOTNET_ENV, writeDotnetProject } from "./dotnet.js";
import { outputOf, succeeds } from "./language.js";
import { CLIENT_KEY } from "./run.js";

// Builds and starts the Java, C# and PHP programs of docs/examples.

/** Debian's libraries. */
// biome-ignore format: several to a line
const JARS = [
  "gson", "guava", "protobuf", "perfmark-api", "geronimo-annotation-1.3-spec",
  ...["api", "context", "core", "netty", "protobuf", "protobuf-lite", "stub"].map((name) => `grpc-${name}`),
  ...[
    "buffer",
    "codec",
    "codec-http",
    "codec-http2",
    "common",
    "handler",
    "handler-proxy",
    "resolver",
    "transport",
  ].map((name) => `netty-${name}`),
];
const ENV = {
  ...DOTNET_ENV,
  CLASSPATH: [".", ...JARS.map((name) => `/usr/share/java/${name}.jar`)].join(":"),
  PROTO: join(root, "proto"),
  FOLIO_API_KEY: CLIENT_KEY,
};
const JAVAC = "javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -encoding UTF-8 --release 11 Driver.java";
const JAVA = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC Driver";

interface Toolchain {
  readonly file: string;
  /** Its file in programs/. */
  readonly driver: string;
  /** A command that fails if the toolchain isn't installed. */
  readonly probe: string;
  readonly addFiles?: (folder: string) => Promise<void>;
  readonly build: string;
  readonly run: string;
}

/** By the prefix that each program draws from. */
const TOOLCHAINS: Readonly<Record<string, Toolchain>> = {
  JAVA: {
    file: "Invoices.java",
    driver: "Driver.java",
    probe: "command -v javac && test -e /usr/share/java/gson.jar",
    build: JAVAC,
    run: JAVA,
  },
  CSHARP: {
    file: "Invoices.cs",
    driver: "Driver.cs",
    probe: "command -v dotnet",
    addFiles: writeDotnetProject,
    build: DOTNET_BUILD,
    run: "dotnet out/program.dll",
  },
  PHP: {
    file: "invoices.php",
    driver: "driver.php",
    probe: "php --ri curl",
    build: "php -l invoices.php",
    run: "php driver.php",
  },
  GRPC: {
    file: "grpc/Invoices.java",
    driver: "Driver.java",
    probe: "command -v javac && command -v grpc_java_plugin && test -e /usr/share/java/grpc-api.jar",
    addFiles: (folder) => cp(join(root, "docs/examples/grpc"), folder, { recursive: true }),
    build: `protoc --plugin=protoc-gen-grpc-java="$(command -v grpc_java_plugin)" --java_out=. --grpc-java_out=. \\
      -I "$PROTO" sequentialid/sequential_id.proto && ${JAVAC}`,
    run: JAVA,
  },
};

export interface Example {
  readonly prefix: string;
  /** Starts a process that lasts until the test ends. */
  start(t: Test): RunningExample;
}

export interface RunningExample {
  readonly prefix: string;
  /** Calls the example's main function, and returns its output or its error's message. One call at a time. */
  main(...parameters: readonly string[]): Promise<string>;
  stderr(): string;
}

interface Nodes {
  readonly bases: readonly string[];
  readonly grpcAddresses: readonly string[];
}

/** Each program is left out where its toolchain is missing. */
export async function buildExamples(t: Test, nodes: Nodes, mustHaveAll: boolean): Promise<readonly Example[]> {
  const examples: Example[] = [];
  for (const [prefix, { file, driver, probe, addFiles, build, run }] of Object.entries(TOOLCHAINS)) {
    if (!succeeds(probe)) {
      t.fail(`${file} needs a toolchain that passes: ${probe}`, { skip: !mustHaveAll });
      continue;
    }
    const cwd = temporaryFolder(t);
    await addFiles?.(cwd);
    await cp(join(root, "test/clients/programs", driver), join(cwd, driver));
    // The REST programs run as the console shows them for a sequence with a counter per site.
    const source = file.startsWith("grpc/")
      ? exampleOf(file)
          .replace(/(?<=nodes:\/\/\/)[^"]+/, nodes.grpcAddresses.join())
          .replace('"INV"', `"${prefix}"`)
      : adaptExample(exampleOf(file), { bases: nodes.bases, prefix, scope: "site" });
    if (/127\.0\.0\.1:(808|909)\d\b/.test(source)) throw new Error(`${file} still has the addresses of npm start`);
    await writeFile(join(cwd, basename(file)), source);
    await outputOf({ program: "sh", parameters: ["-c", build], cwd, env: ENV });
    examples.push({ prefix, start: (t) => start(t, prefix, run, cwd) });
  }
  return examples;
}

function start(t: Test, prefix: string, command: string, cwd: string): RunningExample {
  // PHP remembers its node in a temporary file.
  const env = { ...process.env, ...ENV, TMPDIR: temporaryFolder(t) };
  const child = spawn("sh", ["-c", `exec ${command}`], { cwd, env });
  t.teardown(() => void child.kill("SIGKILL"));
  let stderr = "";
  child.stderr.on("data", (chunk) => {
    stderr += chunk;
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const main = async (...parameters: readonly string[]) => {
    child.stdin.write(`${JSON.stringify(parameters)}\n`);
    const line = await within(`${prefix} to finish ${parameters}`, lines.next());
    if (line.done) throw new Error(`${command} exited: ${stderr}`);
    return line.value;
  };
  return { prefix, main, stderr: () => stderr };
}
