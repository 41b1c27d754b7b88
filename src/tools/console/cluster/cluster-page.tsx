import { useEffect, useRef, useState } from "preact/hooks";
import { first, pages } from "../../api-calls/pages.js";
import type { Cluster, Member } from "../../api-calls/responses.js";
import { readToday } from "../../api-calls/today.js";
import { Dialog } from "../components/dialog.js";
import { DialogButton, Opener } from "../components/dialog-button.js";
import { Empty, LoadState } from "../components/feedback.js";
import { Records } from "../components/records.js";
import { count, instant, pluralize, zonedClock } from "../format.js";
import { saveAs } from "../page.js";
import { linkTo } from "../router.js";
import { type ClusterEvent, useDownload, useLoaded, useShared } from "../state.js";
import { NeedsAttention } from "./attention.js";
import { Keys } from "./keys.js";
import { NodeCard } from "./node-card.js";

const EVENTS_MAX = 12;

/** Shows the nodes' current state, with the operator's actions. */
export function ClusterPage() {
  const { cluster, condition, clusterEvents: events, may } = useShared();
  if (cluster === undefined) return <Empty>Waiting for a node to respond.</Empty>;
  return (
    <>
      <div class="title">
        <h1>Cluster</h1>
        <span class="aside">
          term {cluster.term}, {pluralize(cluster.commit_index, "log entry", "log entries")}
        </span>
        <AddNode cluster={cluster} />
      </div>
      {/* The notice above the page only counts the voters. The node also knows what to do about it. */}
      {condition === "noMajority" && (
        <p class="failure">
          Node {cluster.node_id} says: {cluster.refusal || cluster.reason}
        </p>
      )}
      <ul class="nodes">
        {cluster.nodes.map((node) => (
          <Node key={node.id} node={node} cluster={cluster} />
        ))}
      </ul>
      <NeedsAttention />
      <section class="card">
        <h2>What happened</h2>
        {events.length > 0 && (
          <ol class="log" aria-live="polite">
            {events.map(({ key, at, text }) => (
              <li key={key}>
                <time>{at}</time> {text}
              </li>
            ))}
          </ol>
        )}
        {may("administrator") && <EarlierChanges />}
      </section>
      <Backups cluster={cluster} />
      {may("administrator") && <Keys />}
    </>
  );
}

/** Lists the changes to keys, nodes and the clock, as the audit trail has them. */
function EarlierChanges() {
  const { connection } = useShared();
  const request = { kind: "cluster", order: "desc", limit: EVENTS_MAX } as const;
  const load = (signal: AbortSignal) => first(pages(connection.until(signal), "listAllRecords", request));
  const { value, error } = useLoaded(load, "cluster");
  return (
    <>
      <LoadState of={{ value, error }} />
      {value?.records.length === 0 && <Empty>No changes to keys, nodes or the clock yet.</Empty>}
      <Records records={value?.records ?? []} />
      <a href={linkTo(["numbers"], { kind: "cluster", tenant: "" })}>All changes</a>
    </>
  );
}

function Node({ node, cluster }: { readonly node: Member; readonly cluster: Cluster }) {
  const { connection, may, showToast } = useShared();
  const { id, kind, reachable } = node;
  const { leader_id: leader } = cluster;
  const isLeader = id === leader;
  const voters = cluster.nodes.filter((member) => member.kind === "voter").length;
  const report = async (call: Promise<{ readonly message: string }>) => showToast((await call).message);
  const details = (
    <>
      {node.name !== undefined && (
        <>
          <dt>Node</dt>
          <dd>{id}</dd>
        </>
      )}
      <dt>Address</dt>
      <dd>{node.rest_address || node.address}</dd>
      <dt>Version</dt>
      <dd>{node.version || "unknown"}</dd>
    </>
  );
  return (
    <NodeCard node={node} leader={leader} details={details}>
      {may("administrator") && (
        <div class="actions">
          <DialogButton
            label="Make leader"
            title={`Make node ${id} the leader`}
            action="Hand over"
            if={kind === "voter" && !isLeader && reachable && leader !== null}
            save={() => report(connection.call("transferLeadership", { id }, { isSingleUse: true }))}
          >
            <p>
              Node {leader} hands over once node {id} has caught up. Clients wait a few milliseconds and see no error.
            </p>
          </DialogButton>
          <DialogButton
            label="Promote"
            title={`Make node ${id} a voter`}
            action="Make it a voter"
            if={kind === "learner"}
            save={() => report(connection.call("promoteMember", { id: String(id) }, { isSingleUse: true }))}
          >
            <p>
              Node {id} will count toward the majority. There will be {voters + 1} voters, of which{" "}
              {Math.floor((voters + 1) / 2) + 1} must be up.
            </p>
          </DialogButton>
          <DialogButton
            label="Remove"
            class="quiet"
            title={`Remove node ${id}`}
            action="Remove node"
            isDangerous
            save={() => report(connection.call("removeMember", { id: String(id) }, { isSingleUse: true }))}
          >
            <p>{describeRemoval(node, voters, isLeader)}</p>
          </DialogButton>
        </div>
      )}
    </NodeCard>
  );
}

function describeRemoval({ id, kind }: Member, voters: number, isLeader: boolean): string {
  const end = `Node ${id} stops serving, and the cluster can no longer use its data.`;
  if (kind === "learner") return end;
  const left = voters - 1;
  const spare = Math.ceil(left / 2) - 1;
  const tolerance = spare < 1 ? "no failures" : pluralize(spare, "failure");
  return `${end} With ${pluralize(left, "voter")} left, the cluster can tolerate ${tolerance}.${isLeader ? " Leadership is transferred first." : ""}`;
}

/** Explains how to start another node. It joins by itself, so the dialog has nothing to submit. */
function AddNode({ cluster }: { readonly cluster: Cluster }) {
  const { may } = useShared();
  const voters = cluster.nodes.filter(({ kind }) => kind === "voter").map(({ address }) => address);
  return (
    <Opener label="Add a node" if={may("administrator")}>
      {(close) => (
        <Dialog title="Add a node" dismissal="Close" onClose={close}>
          <div class="fields instructions">
            <p>
              Start the new node with an unused id, an empty folder, and the other nodes' settings for TLS, keys and
              backups:
            </p>
            <code class="code">
              {`NODE_ID=<id> JOIN=${voters.join(",")} HOST=<address> DATA_DIR=<empty-folder> folio node`}
            </code>
            <p>It joins by itself and appears on this page. It becomes a voter once it has copied all data.</p>
            <p>
              If you started the cluster with <code>npm start</code> or <code>folio cluster</code>, run{" "}
              <code>npx folio-numbers cluster add</code> in the same folder instead.
            </p>
          </div>
        </Dialog>
      )}
    </Opener>
  );
}

/**
 * Lists the changes between successive polls of the cluster, newest first. `App` calls this hook, not the Cluster page,
 * so that changes are also recorded while another page is open.
 */
export function useClusterEvents(cluster: Cluster | undefined): readonly ClusterEvent[] {
  const [events, setEvents] = useState<readonly ClusterEvent[]>([]);
  const before = useRef<Cluster | undefined>(undefined);
  useEffect(() => {
    if (cluster === undefined) return;
    const changes = before.current === undefined ? describeStart(cluster) : describeChanges(before.current, cluster);
    before.current = cluster;
    if (changes.length === 0) return;
    const at = zonedClock(new Date());
    setEvents((known) =>
      [
        ...changes.map((text, index) => ({ key: (known[0]?.key ?? 0) + changes.length - index, at, text })),
        ...known,
      ].slice(0, EVENTS_MAX),
    );
  }, [cluster]);
  return events;
}

/** The first line of the event list. Nodes keep no history of elections, so it infers their number from the term. */
function describeStart({ leader_id: leader, term }: Cluster): readonly string[] {
  if (leader === null) return ["There is no leader."];
  const elections = term > 1 ? ` Elections since the first one: ${term - 1}.` : "";
  return [`Node ${leader} is the leader in term ${term}.${elections}`];
}

function describeChanges(before: Cluster, after: Cluster): readonly string[] {
  const changes: string[] = [];
  for (const node of after.nodes) {
    const earlier = before.nodes.find(({ id }) => id === node.id);
    if (earlier === undefined) changes.push(`Node ${node.id} joined.`);
    else if (earlier.reachable && !node.reachable) changes.push(`Node ${node.id} is unreachable.`);
    else if (!earlier.reachable && node.reachable) changes.push(`Node ${node.id} is back.`);
    if (earlier?.kind === "learner" && node.kind === "voter") changes.push(`Node ${node.id} became a voter.`);
  }
  for (const { id } of before.nodes) {
    if (!after.nodes.some((node) => node.id === id)) changes.push(`Node ${id} was removed.`);
  }
  return [...changes, ...describeElection(before, after)];
}

/** Describes a change of leader between two polls. A higher term with the same leader means that it was re-elected. */
function describeElection(before: Cluster, { leader_id: leader, term }: Cluster): readonly string[] {
  if (leader === null) return before.leader_id === null ? [] : ["There is no leader."];
  return leader !== before.leader_id || term > before.term ? [`Node ${leader} became the leader in term ${term}.`] : [];
}

const MEBIBYTE = 1024 ** 2;

function Backups({ cluster: { last_backup: last, archive } }: { readonly cluster: Cluster }) {
  const { connection, may } = useShared();
  const { download, progress } = useDownload();
  const save = async (): Promise<void> => {
    const { day } = await readToday(connection);
    saveAs(await download("downloadBackup", { consistency: "linearizable" }), `folio-${day}.backup`);
  };
  return (
    <section class="card">
      <h2>Backups</h2>
      {archive === undefined ? (
        <p>
          Continuous backup is off. Set <code>BACKUP_TO</code> on every node.
        </p>
      ) : (
        <p>
          {archive.lag_seconds >= 2 && `The archive is at least ${count(Math.floor(archive.lag_seconds))} s behind. `}
          {archive.lag_seconds < 2 && archive.problem === "" && "The archive is up to date. "}
          {archive.full_backup_at !== null && `The last full backup is from ${instant(archive.full_backup_at)}. `}
          {archive.problem !== "" && <strong>{archive.problem}</strong>}
        </p>
      )}
      <p>
        {last == null
          ? "No backup file has been made yet."
          : `The last backup file was made on ${instant(last.time)} (${count(Math.ceil(last.bytes / MEBIBYTE))} MiB).`}{" "}
        <code>folio backup FOLDER --every 24h --keep 7</code> makes and checks one every day.
      </p>
      <div class="actions">
        <DialogButton
          label="Download a backup"
          title="Download a backup"
          action="Download"
          if={may("administrator")}
          save={save}
          progress={progress}
        >
          <p>
            The file has every number, record and setting. It is not checked until you restore it, so it doesn't count
            as the last backup.
          </p>
          <p>
            The download needs a majority of the nodes. Without one, use <code>folio backup FILE</code>.
          </p>
        </DialogButton>
      </div>
    </section>
  );
}
