import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { cp, mkdir, mkdtemp, readFile, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { type Language, outputOf, programsIn } from "./language.js";
import { processDriver } from "./process-driver.js";

const SOURCES = fileURLToPath(new URL("../../../clients/go", import.meta.url));
const MODULE = "folio-numbers/folio";
/** Where Debian keeps the sources of Go packages. */
const DEBIAN_GO = "/usr/share/gocode";
/** The Go sources that must be installed. registry.go shows protobuf 1.4 or later, which the generated code needs. */
const needed = ["google.golang.org/grpc", "github.com/golang/protobuf/proto/registry.go"];

export const go: Language = {
  name: "Go",
  missing: () => {
    const there = needed.every((path) => existsSync(join(DEBIAN_GO, "src", path)));
    if (there && spawnSync("go", ["version"], { timeout: WAIT_MS }).status === 0) return undefined;
    return "no Go with gRPC (Debian: golang-go golang-google-grpc-dev golang-github-golang-protobuf-1-5-dev)";
  },
  install: async (folder, sources = SOURCES) => {
    await cp(sources, join(folder, "src", MODULE), { recursive: true });
    const env = { GO111MODULE: "off", GOFLAGS: "", GOPATH: [folder, DEBIAN_GO].join(delimiter) };
    const driver = join(folder, "driver");
    await outputOf({ program: "go", parameters: ["build", "-o", driver, `${MODULE}/internal/driver`], env });
    const readme = await readFile(join(sources, "README.md"), "utf8");
    return {
      drivers: { goroutines: (t) => processDriver(t, { program: driver, parameters: [] }) },
      linters: {
        gofmt: { program: "gofmt", parameters: ["-l", sources] },
        "go test": { program: "go", parameters: ["test", MODULE], env, says: /^ok/ },
        "go vet": { program: "go", parameters: ["vet", `${MODULE}/...`], env },
      },
      examples: programsIn(readme, "go"),
      example: async (source) => {
        await mkdir(join(folder, "src"), { recursive: true });
        const example = await mkdtemp(join(folder, "src/example-"));
        await writeFile(join(example, "main.go"), source);
        return { program: "go", parameters: ["run", join(example, "main.go")], env };
      },
    };
  },
};
