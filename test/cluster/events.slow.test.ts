import t from "tap";
import { FolioClient } from "../../src/client/folio-client.js";
import { startClientLoad } from "./harness/client-load.js";
import { agreedLeader, getJson, realCluster } from "./harness/real-cluster.js";
import { fetch, until } from "./harness/wait.js";

/** A reader of events, which runs until it is stopped. */
interface Reader {
  readonly name: string;
  readonly counters: number[];
  readonly nodes: Set<string>;
  readonly ended: Promise<void>;
}

interface DrawEvent {
  readonly message_id: string;
  readonly ranges: readonly { readonly first_counter: number }[];
}

const counterOf = ({ ranges: [range] }: DrawEvent) => range?.first_counter ?? 0;
const PREFIX = "EVENT";

/**
 * Reads server-sent events like a browser: when a stream ends or breaks, it resumes at the next node with the last id.
 */
function streamReader(origins: readonly string[], signal: AbortSignal): Reader {
  const [counters, nodes] = [[] as number[], new Set<string>()];
  let lastId = "";
  const read = async (origin: string) => {
    const headers = { accept: "text/event-stream", ...(lastId === "" ? {} : { "last-event-id": lastId }) };
    const response = await fetch(`${origin}/api/v1/events?prefix=${PREFIX}&kind=drawn`, { headers, signal });
    nodes.add(origin);
    let text = "";
    for await (const part of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const blocks = (text + part).split("\n\n");
      text = blocks.pop() ?? "";
      for (const block of blocks) {
        const data = /^data: (.*)$/m.exec(block)?.[1];
        if (data !== undefined) counters.push(counterOf(JSON.parse(data) as DrawEvent));
        lastId = /^id: (.*)$/m.exec(block)?.[1] ?? lastId;
      }
    }
  };
  return { name: "server-sent events", counters, nodes, ended: readWithFailover(origins, signal, read) };
}

function pollingReader(origins: readonly string[], signal: AbortSignal): Reader {
  const [counters, nodes] = [[] as number[], new Set<string>()];
  let after = "0-0";
  const read = async (origin: string) => {
    for (;;) {
      const query = `prefix=${PREFIX}&kind=drawn&after=${after}&wait_seconds=1`;
      const { events, next } = await getJson<{ events: DrawEvent[]; next: string }>(`${origin}/api/v1/events?${query}`);
      nodes.add(origin);
      counters.push(...events.map(counterOf));
      after = next;
      if (signal.aborted) return;
    }
  };
  return { name: "long poll", counters, nodes, ended: readWithFailover(origins, signal, read) };
}

/** Reads from one node until it fails, then from the next. */
async function readWithFailover(
  origins: readonly string[],
  signal: AbortSignal,
  read: (origin: string) => Promise<void>,
): Promise<void> {
  for (let place = 0; !signal.aborted; place++) {
    // Errors are expected, because the test kills nodes at any moment.
    await read(origins[place % origins.length] ?? "").catch(() => undefined);
  }
}

function clientReader(folio: FolioClient, signal: AbortSignal): Reader {
  const counters: number[] = [];
  const read = async () => {
    for await (const { ranges } of folio.events({ prefix: PREFIX, kind: "drawn", signal })) {
      counters.push(ranges[0]?.firstCounter ?? 0);
    }
  };
  return { name: "the client's events", counters, nodes: new Set(), ended: read() };
}

t.test("an event consumer sees every event exactly once while leaders are killed", async (t) => {
  const cluster = await realCluster(t);
  const load = startClientLoad(
    PREFIX,
    cluster.ids.map((id) => cluster.grpc(id)),
  );
  await until(() => load.drawn > 20);
  const first = await agreedLeader(cluster);
  // All readers start at the node that is killed.
  const ids = [first, ...cluster.ids.filter((id) => id !== first)];
  const stopping = new AbortController();
  const folio = new FolioClient({ addresses: ids.map((id) => cluster.grpc(id)) });
  const origins = ids.map((id) => cluster.rest(id));
  const readers = [
    streamReader(origins, stopping.signal),
    pollingReader(origins, stopping.signal),
    clientReader(folio, stopping.signal),
  ];
  const allHave = (count: number) => readers.every(({ counters }) => counters.length >= count);
  await until(() => allHave(20));
  for (let round = 0; round < 2; round++) {
    // The first round must kill the node that the readers are connected to, even if it is no longer the leader.
    const leader = round === 0 ? first : await agreedLeader(cluster);
    await cluster.kill(leader, "SIGKILL");
    const drawn = load.drawn;
    await until(() => load.drawn > drawn + 30 && allHave(drawn + 30));
    if (round === 0) await cluster.restart(leader);
  }
  await load.stop();
  const { currentCounter: last } = await folio.status(PREFIX);
  await until(() => allHave(last));
  stopping.abort();
  await Promise.all(readers.map(({ ended }) => ended));
  folio.close();
  const expected = Array.from({ length: last }, (_, place) => place + 1);
  for (const { name, counters, nodes } of readers) {
    t.same(counters, expected, name);
    if (nodes.size > 0) t.ok(nodes.size > 1, `${name} resumed on another node`);
  }
});
