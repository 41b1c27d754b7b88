import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { buildSync } from "esbuild";
import type { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import type { Version } from "./replay.js";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));

/** The protobuf packages of the machines, in the order of their ids. */
const PACKAGES = ["sequence", "inventory", "orders"];

export interface Release extends Version {
  readonly commit: string;
  readonly SequenceQueries: typeof SequenceQueries;
  /** The codec of each machine's commands, by machine id. */
  readonly codecs: readonly ({ decode(bytes: Uint8Array): Message; encode(message: Message): Writer } | undefined)[];
}
type Message = { readonly body: unknown };
type Writer = { finish(): Uint8Array };

/** Bundles the state machines of a commit. Files have moved since, so they are found by what they export. */
export async function loadRelease(commit: string): Promise<Release> {
  const folder = join(ROOT, "dist/earlier", `${commit}-machines`);
  const outfile = join(folder, "release.mjs");
  const git = (...parameters: string[]) => execFileSync("git", parameters, { cwd: ROOT, encoding: "utf8" });
  if (!existsSync(outfile)) {
    mkdirSync(folder, { recursive: true });
    git("archive", "--output", join(folder, "source.tar"), commit, "src");
    execFileSync("tar", ["-xf", "source.tar"], { cwd: folder });
    const names = "MemoryDisk|openMemoryStateStore|ReplicatedState|SequenceMachine|SequenceQueries|mountMachines";
    const files = git("grep", "-lE", `^export (class|function) (${names})[ (]`, commit, "--", "src").trim().split("\n");
    const lines = files.map((file) => `export * from "./${file.slice(commit.length + 1)}";`);
    for (const name of PACKAGES) {
      const file = `src/generated/folio/${name}/v1/${name}.ts`;
      if (existsSync(join(folder, file))) lines.push(`export { Command as ${name} } from "./${file}";`);
    }
    const stdin = { contents: lines.join("\n"), resolveDir: folder };
    buildSync({ stdin, outfile, bundle: true, packages: "external", platform: "node", format: "esm" });
  }
  const exported = await import(pathToFileURL(outfile).href);
  // Releases up to 0.10.0 have this method under another name.
  exported.ReplicatedState.prototype.writeBack ??= exported.ReplicatedState.prototype.flush;
  return {
    // The first release had only one machine.
    mountMachines: (state) => ({ sequence: new exported.SequenceMachine(state) }),
    ...exported,
    commit,
    codecs: [undefined, ...PACKAGES.map((name) => exported[name])],
  };
}
