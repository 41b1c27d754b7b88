import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Test } from "tap";
import { buildSnippets, DOCUMENT } from "../../src/tools/api-calls/snippets.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { root } from "../docs/page.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { adminOf, makeLeader, unreadyNode } from "./faults.js";
import { outputOf, succeeds } from "./language.js";
import { CLIENT_KEY } from "./run.js";

const YEAR = new Date().getUTCFullYear() - 1;
const DATE = `${YEAR}-12-31`;

interface Toolchain {
  readonly file: string;
  /** An expression that reads the environment variable DOCUMENT. It replaces the example's fixed document id. */
  readonly document: string;
  /**
   * For examples with their own failover loop: an expression that draws a number for `ID`, and evaluates to `ID`. It
   * makes the example draw twice, to check that the second draw starts at the node that answered the first.
   */
  readonly afterDraw?: string;
  readonly build?: string;
  readonly run: string;
}

const TOOLCHAINS: Readonly<Record<string, Toolchain>> = {
  TypeScript: { file: "draw.mjs", document: "decodeURIComponent(process.env.DOCUMENT)", run: "node draw.mjs" },
  Python: {
    file: "draw.py",
    document: '__import__("urllib.parse").parse.unquote(os.environ["DOCUMENT"])',
    run: "/usr/bin/python3 -B draw.py",
  },
  "Python over REST": {
    file: "draw.py",
    document: 'urllib.parse.unquote(os.environ["DOCUMENT"])',
    afterDraw: `draw(ID, "${DATE}")[:0] + ID`,
    run: "/usr/bin/python3 -B draw.py",
  },
  Go: {
    file: "draw.go",
    document: 'strings.NewReplacer("%22", `"`, "%5C", `\\`, "%C3%A9", "é").Replace(os.Getenv("DOCUMENT"))',
    afterDraw: `func() string { draw(ID, "${DATE}"); return ID }()`,
    build: "go build -o draw draw.go",
    run: "./draw",
  },
};

interface Program {
  readonly language: string;
  readonly prefix: string;
  draw(document: string): Promise<string>;
}

/** The console's snippets, except those that examples.ts runs. Each is left out where its compiler is missing. */
export async function testAnyLanguage(t: Test, cluster: LocalCluster, mustHaveAll: boolean): Promise<void> {
  const unready = await unreadyNode(t);
  const programs = await buildPrograms(t, cluster, unready.url, mustHaveAll);
  const admin = adminOf(cluster);
  const first = cluster.ids[0] ?? 1;
  for (const [index, signal] of (["SIGSTOP", "SIGKILL"] as const).entries()) {
    // Make the first node the leader before killing it, because the programs try that node first.
    await makeLeader(cluster, first);
    await cluster.kill(first, signal);
    const document = `é"\\${signal}`;
    unready.refusals = 0;
    const printed = await Promise.allSettled(programs.map((program) => program.draw(document)));
    await (signal === "SIGSTOP" ? cluster.kill(first, "SIGCONT") : cluster.restart(first));
    const loops = programs.filter(({ language }) => TOOLCHAINS[language]?.afterDraw !== undefined);
    t.equal(unready.refusals, loops.length, "each loop starts its second draw at the node that answered");
    for (const [at, { language, prefix }] of programs.entries()) {
      const number = `${prefix}00000${index + 1}`;
      t.same(
        printed[at],
        { status: "fulfilled", value: `${number}\n` },
        `${language} draws after ${signal} to the leader`,
      );
      const body = { prefix, document_ref: document, document_date: `${YEAR}-12-30` };
      const again = await admin.call({ method: "POST", path: "/next", body, repeatability: "keyed" });
      t.match(
        again,
        { full_number: number, replayed: true, document_date: DATE },
        "the number has the program's document and date",
      );
    }
  }
  for (const { language, draw } of programs) {
    await t.rejects(draw("x".repeat(1000)), { message: /document_ref must be/ }, `${language} shows the text of a 400`);
  }

  const [curl] = buildSnippets({
    bases: [cluster.rest(first)],
    grpcAddresses: [],
    prefix: "CURL",
    scope: "global",
    date: DATE,
  });
  const env = { FOLIO_API_KEY: CLIENT_KEY };
  t.match(await outputOf({ program: "sh", parameters: ["-c", curl?.text ?? ""], env }), '"full_number":"CURL000001"');
}

async function buildPrograms(
  t: Test,
  cluster: LocalCluster,
  unreadyUrl: string,
  mustHaveAll: boolean,
): Promise<readonly Program[]> {
  const folder = temporaryFolder(t);
  await mkdir(join(folder, "node_modules"));
  await symlink(root, join(folder, "node_modules/folio-numbers"));
  const grpcAddresses = cluster.ids.map((id) => cluster.grpc(id));
  const programs: Program[] = [];
  for (const [language, { file, document, afterDraw, build, run }] of Object.entries(TOOLCHAINS)) {
    const [compiler] = (build ?? run).split(" ");
    if (!succeeds(`command -v ${compiler}`)) {
      t.fail(`${language} needs ${compiler}`, { skip: !mustHaveAll });
      continue;
    }
    const prefix = `ANY-${"ABCDEFG"[programs.length]}`;
    const cwd = join(folder, prefix);
    const bases = [...(afterDraw === undefined ? [] : [unreadyUrl]), ...cluster.ids.map((id) => cluster.rest(id))];
    const target = {
      bases,
      grpcAddresses: language.endsWith(" over REST") ? [] : grpcAddresses,
      prefix,
      scope: "global",
      date: DATE,
    };
    const source = buildSnippets(target).find((one) => one.language === language.split(" ")[0])?.text ?? "";
    await mkdir(cwd);
    await writeFile(join(cwd, file), source.replace(`"${DOCUMENT}"`, (afterDraw ?? "ID").replaceAll("ID", document)));
    const shell = (line: string, env = {}) => outputOf({ program: "sh", parameters: ["-c", line], cwd, env });
    if (build !== undefined) await shell(build);
    // Encoded, so that the locale doesn't matter.
    const env = { FOLIO_API_KEY: CLIENT_KEY, PYTHONPATH: join(root, "clients/python/src") };
    const draw = (id: string) => shell(run, { ...env, DOCUMENT: encodeURIComponent(id) });
    programs.push({ language, prefix, draw });
  }
  return programs;
}
