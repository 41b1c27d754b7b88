import { execFile } from "node:child_process";
import { promisify } from "node:util";
import t from "tap";
import { BUILD_MS } from "../cluster/harness/wait.js";
import { skipUnless, withoutUnixProgram } from "../support/probes.js";

// Scans the built image with Syft's default cataloguers, as a company's registry would.

const archive = process.env["FOLIO_TEST_IMAGE_TAR"] ?? "";
const skip =
  skipUnless(archive !== "", "needs FOLIO_TEST_IMAGE_TAR, the output of `docker save`") || withoutUnixProgram("syft");
const BILL = "/folio/sbom.cdx.json";

interface Library {
  readonly name: string;
  readonly version: string;
}

interface Scan {
  readonly artifacts: readonly (Library & { readonly foundBy: string })[];
  readonly files: readonly { readonly location: { readonly path: string }; readonly contents?: string }[];
}

async function scan(): Promise<Scan> {
  const env = {
    ...process.env,
    SYFT_CHECK_FOR_APP_UPDATE: "false",
    // These only copy the image's bill of materials into the report. Syft takes no packages from it.
    SYFT_FILE_CONTENT_GLOBS: BILL,
    SYFT_FILE_CONTENT_SKIP_FILES_ABOVE_SIZE: String(2 ** 24),
  };
  const line = ["scan", `docker-archive:${archive}`, "--output", "syft-json"];
  const { stdout } = await promisify(execFile)("syft", line, { env, maxBuffer: 2 ** 28, timeout: BUILD_MS });
  return JSON.parse(stdout) as Scan;
}

function idsOf(libraries: readonly Library[]): string[] {
  return [...new Set(libraries.map(({ name, version }) => `${name}@${version}`))].sort();
}

t.test("Syft finds exactly the libraries of the image's bill of materials", { skip }, async (t) => {
  const { artifacts, files } = await scan();
  const contents = files.find(({ location }) => location.path === BILL)?.contents;
  if (contents === undefined) throw new Error(`the image has no ${BILL}`);
  const { components, metadata } = JSON.parse(Buffer.from(contents, "base64").toString()) as {
    readonly components: readonly (Library & { readonly scope: string })[];
    readonly metadata: { readonly component: Library };
  };
  for (const library of ["fastify", "jose", "pino", "preact", "swagger-ui-dist", "classic-level"])
    t.equal(components.find(({ name }) => name === library)?.scope, "required", library);
  const found = artifacts.filter(({ foundBy }) => foundBy === "javascript-package-cataloger");
  t.strictSame(idsOf(found), idsOf([metadata.component, ...components]));
});
