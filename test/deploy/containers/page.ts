import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import t, { type Test } from "tap";
import { localPorts } from "../../../cluster/ports.js";
import { FolioClient } from "../../../src/client/index.js";
import { serves, until } from "../../cluster/harness/wait.js";
import { commandBlocksOf, root } from "../../docs/page.js";
import { clonedFolder, imageOf, removeVolumes, runningOf, volumesInUse, whyNotHere } from "./engine.js";

// The commands for containers of docs/operations/containers.md, typed into a real Docker engine as they stand there.

const PAGE = "docs/operations/containers.md";
const ADMIN_KEY = "an-administrators-key";
const FOUNDERS = [1, 2, 3];

const blocks = commandBlocksOf(PAGE)
  .map((block) => block.map(({ line }) => line).filter((line) => /^(FOLIO_API_KEY=KEY )?(docker|chmod) /.test(line)))
  .filter((block) => block.length > 0);

/** The block that holds this text. */
function block(part: string): readonly string[] {
  const found = blocks.filter((lines) => lines.join("\n").includes(part));
  if (found.length !== 1) throw new Error(`${found.length} blocks of ${PAGE} have ${part}`);
  return found[0] ?? [];
}

const LEARNERS = block("up --build --scale");
/** In an order in which each finds three nodes that vote, and leaves them. */
const BLOCKS = {
  repair: block("repair --rejoin"),
  backup: block("backup /tmp/folio.backup"),
  upgrade: block("docker compose build"),
  restore: block("restore /tmp/folio.backup"),
  recover: block("recover --new-cluster"),
};
const GROWTH = block("members add 4");

const rest = (id: number) => `http://127.0.0.1:${localPorts(id).rest}`;

/** What a reader does in this folder. */
class Reader {
  readonly #t: Test;
  readonly #folder: string;
  /** Whatever its containers ever had. */
  readonly #volumes: Set<string>;
  #drawn = 0;

  constructor(t: Test, folder: string, volumes: Set<string>) {
    this.#t = t;
    this.#folder = folder;
    this.#volumes = volumes;
  }

  async types(lines: readonly string[]): Promise<void> {
    for (const line of lines) await this.reads(line);
  }

  /** Types it. Asks for a confirmation are answered, as in a terminal. @returns what it prints */
  async reads(line: string): Promise<string> {
    for (const name of volumesInUse()) this.#volumes.add(name);
    const started = Date.now();
    const isAsked = line.includes(" recover ");
    const child = this.#start(isAsked ? `script --quiet --return --command '${line}' /dev/null` : line);
    if (isAsked) child.stdin.end("yes\n");
    else child.stdin.destroy();
    const [output, [code]] = await Promise.all([text(child.stdout), once(child, "exit")]);
    this.#t.equal(code, 0, `${line} (${Math.round((Date.now() - started) / 1000)} s)`, { output });
    return output.trim();
  }

  /** A command that runs for as long as the containers do. Rejects if it ends before `isUp` holds, as after a failed build. */
  async leaves(line: string, isUp: () => Promise<boolean>): Promise<void> {
    const child = this.#start(`exec ${line}`);
    const output = text(child.stdout);
    this.#t.teardown(() => child.kill("SIGKILL"));
    await until(async () => child.exitCode !== null || (await isUp()));
    if (child.exitCode !== null) throw new Error(`${line} ended with ${child.exitCode}:\n${await output}`);
  }

  #start(line: string) {
    const own = line.replaceAll(/\bKEY\b/g, ADMIN_KEY);
    return spawn("sh", ["-c", `exec 2>&1\n${own}`], { cwd: this.#folder, stdio: ["pipe", "pipe", "inherit"] });
  }

  /** These vote, serve, and go on behind the last number. */
  async finds(...ids: readonly number[]): Promise<void> {
    for (const id of ids) await until(() => serves(rest(id)));
    const voters = async () => {
      const response = await fetch(`${rest(ids[0] ?? 1)}/api/v1/cluster`);
      const { nodes } = (await response.json()) as { nodes: { id: number; kind: string; reachable: boolean }[] };
      return nodes.filter(({ kind, reachable }) => kind === "voter" && reachable).map(({ id }) => id);
    };
    await until(async () => (await voters()).join() === ids.join());
    for (const id of ids) {
      const response = await fetch(`${rest(id)}/api/v1/next/SG`);
      const { counter } = (await response.json()) as { readonly counter: number };
      this.#t.ok(counter > this.#drawn, `node ${id} gives out ${counter} after ${this.#drawn}`);
      this.#drawn = counter;
    }
  }
}

/** While somebody draws. */
async function losesItsLeader(t: Test, reader: Reader): Promise<void> {
  const folio = new FolioClient({ addresses: FOUNDERS.map((id) => `127.0.0.1:${localPorts(id).grpc}`) });
  t.teardown(() => folio.close());
  const { leader_id: leader } = (await (await fetch(`${rest(1)}/api/v1/cluster`)).json()) as { leader_id: number };
  const numbers = new Set<string>();
  const draw = async () => numbers.add((await folio.next("INV")).fullNumber);
  await draw();
  let isDown = false;
  const killed = reader.types([`docker compose kill folio-${leader}`]).then(() => {
    isDown = true;
  });
  let count = 1;
  for (let after = 0; after < 20; after += isDown ? 1 : 0) {
    await draw();
    count += 1;
  }
  await killed;
  t.equal(numbers.size, count, "no draw fails, and none gets another's number");
  await reader.types([`docker compose start folio-${leader}`]);
}

/** To an image that differs: Compose restarts nothing otherwise. */
async function upgrades(t: Test, reader: Reader, folder: string): Promise<void> {
  const images = () => ["folio-1", "folio-2", "folio-3", "learner"].flatMap(runningOf).map(imageOf);
  const before = images();
  appendFileSync(join(folder, "LICENSE"), "\n");
  await reader.types(BLOCKS.upgrade);
  t.equal(images().filter((image) => !before.includes(image)).length, 5, "all nodes run the new image");
}

t.test("every command for containers is typed here", async (t) => {
  t.same([LEARNERS, ...Object.values(BLOCKS), GROWTH].flat().toSorted(), blocks.flat().toSorted());
  t.match(readFileSync(join(root, PAGE), "utf8"), "three nodes with `docker compose up --build`");
});

const reason = await whyNotHere();
const skip = reason === undefined || process.env["FOLIO_TEST_ALL"] === "1" ? false : `left out: ${reason}`;

t.test("the containers do what the page says", { skip }, async (t) => {
  if (reason !== undefined) throw new Error(reason);
  const volumes = new Set<string>();
  // Begun first, and so carried out once the containers are gone.
  t.teardown(() => removeVolumes(volumes));
  const folder = clonedFolder(t, ADMIN_KEY);
  const reader = new Reader(t, folder, volumes);
  await reader.leaves("docker compose up --build", () => serves(rest(1)));
  await reader.finds(...FOUNDERS);
  await losesItsLeader(t, reader);
  await reader.finds(...FOUNDERS);

  for (const line of LEARNERS) await reader.leaves(line, async () => runningOf("learner").length === 2);
  const learner = await reader.reads("docker compose port --index 2 learner 8080");
  await until(() => serves(`http://${learner}`));
  for (const [name, lines] of Object.entries(BLOCKS)) {
    if (name === "upgrade") await upgrades(t, reader, folder);
    else await reader.types(lines);
    await reader.finds(...FOUNDERS);
  }
  await reader.types(GROWTH);
  await reader.finds(1, 2, 3, 4, 5);
});
