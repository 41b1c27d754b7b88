import { spawnSync } from "node:child_process";
import { cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { type Language, outputOf, programsIn } from "./language.js";
import { processDriver } from "./process-driver.js";
import { testPythonPrograms } from "./python-programs.js";

const SOURCES = fileURLToPath(new URL("../../../clients/python", import.meta.url));

/**
 * Finds a Python that has the required modules. Debian's comes first, since only it sees packages installed by apt.
 */
function interpreter(): string | undefined {
  // setuptools must be imported before pip.
  const modules = "setuptools, wheel, pip, mypy, grpc.aio, google.protobuf";
  const knowsThem = (program: string) =>
    spawnSync(program, ["-c", `import ${modules}, flask, gevent, gunicorn`], { stdio: "ignore", timeout: WAIT_MS })
      .status === 0;
  // FOLIO_TEST_PYTHON names another interpreter, to try another grpcio.
  return [process.env["FOLIO_TEST_PYTHON"] ?? "/usr/bin/python3", "python3"].find(knowsThem);
}

export const python: Language = {
  name: "Python",
  missing: () =>
    interpreter() === undefined
      ? "no Python with what it needs (Debian: python3-grpcio python3-protobuf mypy python3-pip python3-wheel python3-flask python3-gevent gunicorn)"
      : undefined,
  install: async (folder, sources = SOURCES) => {
    const program = interpreter() ?? "python3";
    const installed = join(folder, "installed");
    // Build from a copy, because pip leaves build files next to the sources.
    await cp(sources, join(folder, "sources"), { recursive: true });
    const offline = ["--no-index", "--no-deps", "--no-build-isolation", "--root-user-action=ignore"];
    const parameters = ["-m", "pip", "install", "--quiet", ...offline, "--target", installed, join(folder, "sources")];
    await outputOf({ program, parameters });
    const env = { PYTHONPATH: installed };
    const driver = join(sources, "tests/driver.py");
    const readme = await readFile(join(sources, "README.md"), "utf8");
    return {
      drivers: {
        threads: (t) => processDriver(t, { program, parameters: [driver], env }),
        asyncio: (t) => processDriver(t, { program, parameters: [driver, "asyncio"], env }),
      },
      linters: {
        unittest: {
          program,
          parameters: ["-B", "-m", "unittest", "discover", "--start-directory", join(sources, "tests")],
          env,
          says: /OK\n$/,
        },
        mypy: {
          program,
          parameters: ["-m", "mypy", "--no-error-summary", "--cache-dir", join(folder, "mypy")],
          cwd: sources,
        },
      },
      examples: programsIn(readme, "python"),
      example: async (source) => ({ program, parameters: ["-c", source], env }),
      ownTests: (t, clusters) =>
        testPythonPrograms(t, { program, parameters: [], cwd: join(sources, "tests"), env }, clusters),
    };
  },
};
