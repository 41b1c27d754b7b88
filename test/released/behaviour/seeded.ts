import fc from "fast-check";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { type Command, levelOf } from "../../../src/sequence/command.js";
import { type CommandStep, lives, type Scene, toCommand } from "../../sequence/model/generator.js";
import { Books } from "../../sequence/model/reference/books.js";
import { judge } from "../../sequence/model/reference/commands.js";
import { type Request as ModelRequest, RestDriver, toRequest } from "../../sequence/model/rest.js";
import { configure, NOBODY, NumberingWorld } from "../../sequence/world.js";
import { type Call, keyOf, NUMBERING, type Request, type Scenario, toRpc } from "./scenario.js";

const SEED = 1;
const LIVES = 40;
const YEAR = 2020;
const NOW = `${YEAR}-12-31T08:00:00Z`;
/** The commands that a client's key may send. */
const CLIENT_KINDS: readonly Command["kind"][] = ["draw", "reserve", "confirm", "release", "void"];

/**
 * Turns random histories of sequences ("lives", from test/sequence/model) into REST calls to one node. Each history is
 * followed by REST and gRPC reads of its sequences. Steps that advance time, restart or restore are left out, and so
 * are commands and settings that need a level above `level`.
 */
export async function seededScenario(level: number): Promise<Scenario> {
  const recorder = new Recorder(level);
  const sample = fc.sample(lives([NEWEST_LEVEL]), { seed: SEED, numRuns: LIVES, unbiased: true });
  try {
    for (const [index, { definition, skipped, steps }] of sample.entries()) {
      const prefixes = prefixesOf(index);
      const sent: Command[] = [];
      const scene: Scene = { books: recorder.books, sent, prefixes, year: YEAR, usesRest: true };
      const provenance = { ...NOBODY, principal: "erp" };
      await recorder.send(configure(prefixes[0], definition, { provenance }), true);
      for (const step of steps.filter(
        (step): step is CommandStep => "fields" in step && !skipped.includes(step.does),
      )) {
        // All histories use the same caller, so give each its own lane, or their idempotency keys would collide.
        const fields = { ...step.fields, key: step.fields.key.replace(".0~", `.${index}~`) };
        const command = toCommand({ ...step, fields, isJoined: false }, scene);
        if (command !== undefined && (await recorder.send(command, fields.allowsOverlap))) sent.push(command);
      }
      for (const prefix of prefixes) recorder.read(prefix);
    }
  } finally {
    await recorder.world.state.close();
  }
  const everything = ["sequences?with_status=true&limit=1000", "validate?limit=1000", "overlaps"].map(get);
  return { now: NOW, files: {}, calls: [...recorder.calls, ...everything] };
}

/**
 * Gives each history its own prefixes. Some profiles only allow one-letter prefixes, and the alphabet lasts for 13
 * histories, so the later ones add a tenant.
 */
function prefixesOf(life: number): Scene["prefixes"] {
  const [main, other] = [0, 1].map((place) => String.fromCharCode(65 + ((2 * life + place) % 26)));
  const tenant = life < 13 ? "" : `t${life}:`;
  const copies = [`acme${life}:${main}`, `acme${life}:${other}`, `globex${life}:${main}`];
  return [`${tenant}${main}`, `${tenant}${other}`, `${tenant}${main}1`, ...copies];
}

function get(path: string): Request {
  const headers = { "x-api-key": keyOf("erp-admin") };
  return { title: `GET /api/v1/${path}`, method: "GET", path: `/api/v1/${path}`, headers, body: undefined };
}

/**
 * Turns the model's commands into calls. Steps refer to numbers that earlier steps drew, so each command is also
 * applied in memory, where `books` keeps track of the numbers.
 */
class Recorder {
  readonly world = new NumberingWorld();
  readonly books = new Books();
  readonly calls: Call[] = [];
  readonly #rest = new RestDriver();
  readonly #level: number;

  constructor(level: number) {
    this.#level = level;
    this.world.time = Date.parse(NOW);
    Object.assign(this.books, { time: this.world.time, steadyTime: this.world.time, level: this.world.level });
  }

  /** @returns whether the command became a call */
  async send(command: Command, allowsOverlap: boolean): Promise<boolean> {
    const request = levelOf(command) > this.#level ? undefined : toRequest(command, this.books, allowsOverlap);
    if (request === undefined) return false;
    const { time, steadyTime, level } = this.world;
    const proposals = await this.#rest.send(this.world, request);
    for (const proposal of proposals) {
      const isOwn = proposal.command === request.command;
      judge(this.books, { ...proposal, time, steadyTime, level, ...(isOwn && { rest: { allowsOverlap } }) });
    }
    this.calls.push({ ...toCall(request), saves: nameOf(proposals.at(-1)?.id ?? "") });
    return true;
  }

  read(prefix: string): void {
    if (!this.books.sequences.has(prefix)) return;
    const texts = new Set(this.books.holdings(prefix).map(({ text }) => encodeURIComponent(text)));
    const paths = [
      ...["sequences", "status", "preview", "periods", "summary", "export"].map((name) => `${name}/${prefix}`),
      ...["audit", "gaps"].map((name) => `${name}/${prefix}?limit=1000`),
      `unconfirmed/${prefix}?drawn_before=${YEAR + 1}-01-01T00:00:00Z`,
      ...[`${YEAR}-12`, `${YEAR + 1}`].map((period) => `periods/${prefix}/report?period=${period}`),
      `export/${prefix}?format=csv`,
      `numbers?prefix=${prefix}&document_ref=x`,
      ...[...texts].slice(0, 5).map((text) => `numbers?prefix=${prefix}&full_number=${text}`),
    ];
    const reads = {
      GetConfig: {},
      GetStatus: {},
      ListClosings: {},
      ExportRecords: {},
      Validate: { limit: 1000 },
      Audit: { limit: 1000 },
      ListGaps: { limit: 1000 },
      ListUnconfirmed: { drawn_before: `${YEAR + 1}-01-01T00:00:00Z` },
      FindDocument: { document_ref: "x" },
    };
    const rpcs = Object.entries(reads).map(([name, more]) => `${name} ${JSON.stringify({ prefix, ...more })}`);
    this.calls.push(...paths.map(get), ...rpcs.map((line) => toRpc(`${NUMBERING}/${line}`)));
  }
}

function nameOf(messageId: string): string {
  return `id${messageId.replace("-", "_")}`;
}

function toCall({ command, url, fields, method, headers }: ModelRequest): Request {
  const { principal, isAdministrator } = command.provenance;
  const caller = isAdministrator || !CLIENT_KINDS.includes(command.kind) ? `${principal}-admin` : principal;
  const given = Object.entries(fields)
    .filter(([, value]) => value !== "" && value !== undefined)
    .map(([name, value]): [string, unknown] => [name, name === "message_id" ? `$${nameOf(String(value))}` : value]);
  const query = new URLSearchParams(given.map(([name, value]): [string, string] => [name, String(value)]));
  const route = url.replace(/~([\d-]+)/, (_, id: string) => `~$${nameOf(id)}`);
  const path = `/api/v1${route}${method === "DELETE" ? `?${query}` : ""}`;
  const body = method === "DELETE" ? undefined : JSON.stringify(Object.fromEntries(given));
  const title = `${method ?? "POST"} ${path} ${body ?? ""}`.trim();
  return { title, method: method ?? "POST", path, headers: { ...headers, "x-api-key": keyOf(caller) }, body };
}
