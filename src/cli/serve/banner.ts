import type { LocalCluster } from "../../../cluster/launcher.js";
import { inventoryPorts, storePorts } from "../../../cluster/ports.js";
import type { ServicePorts } from "../../../cluster/service-ports.js";
import { nodeEnvironment } from "../../node/config/config.js";
import { PROGRAM_NAME, shellQuote } from "../base/program-name.js";

/** Not a secret: the banner prints it, and a local cluster only listens on loopback. */
export const adminKey = "admin-demo";

interface Layout {
  readonly dataDir: string;
  readonly stores: number;
  readonly stockOffset: number;
}

interface Standing {
  readonly serving: readonly number[];
  readonly timeZone: string;
  /** The folder with ca.crt; undefined without TLS. */
  readonly certs: string | undefined;
  readonly services: ServicePorts;
}

export function counted(nodes: number): string {
  return nodes === 1 ? "1 node" : `${nodes} nodes`;
}

export function row(cluster: LocalCluster, id: number): string {
  return `  node ${id}   REST ${cluster.rest(id)}   gRPC ${cluster.grpc(id)}   log ${cluster.logPath(id)}`;
}

function stockRows({ stores, stockOffset }: Layout): string {
  if (stores === 0) return "";
  const at = (port: number) => `http://127.0.0.1:${port}`;
  const { stock, metrics } = inventoryPorts(stockOffset);
  const rows = Array.from({ length: stores }, (_, place) => {
    const { store, page } = storePorts(place + 1, stockOffset);
    return `  store s${place + 1}            ${at(page)}/   calls ${at(store)}/v1/store/\n`;
  });
  return `
  Stock               ${at(stock)}/v1/inventory   metrics ${at(metrics)}/metrics
${rows.join("")}  Sample products     ${PROGRAM_NAME} stock import --samples --server ${at(stock)} --api-key ${adminKey}
`;
}

/** The text that `folio cluster` prints once it is ready. */
export function banner(
  cluster: LocalCluster,
  { serving, timeZone, certs, services }: Standing,
  options: Layout,
): string {
  const { dataDir } = options;
  const rows = serving.map((id) => row(cluster, id) + services.description(id));
  const [first, second = first] = serving.map((id) => cluster.rest(id));
  const members = cluster.ids.length;
  const [curl, trust] = certs === undefined ? ["curl", ""] : [`curl --cacert ${certs}/ca.crt`, ` --ca ${certs}/ca.crt`];
  const json = `-H ${shellQuote("Content-Type: application/json")} -d`;
  const canFailOver = serving.length >= 3 && !/false|0/i.test(process.env["DEMO_ENABLED"] ?? "");
  const demo = `\nKill the leader and watch the numbers continue:\n  ${first}/console/#/demos?key=${adminKey}\n`;
  return `
Folio is up: ${serving.length < members ? `${serving.length} of ` : ""}${counted(members)}, one cluster. Ctrl-C stops it. Your data is kept in ${dataDir}.

  Console             ${first}/console/

${rows.join("\n")}
${stockRows(options)}
  API documentation   ${first}/swagger
  Keys                calls that draw need ${nodeEnvironment(process.env)["API_KEYS"] ? "a key of API_KEYS" : "none"}; administrators send X-API-Key: ${adminKey}
  Reached from        this machine only; to allow others, see docs/security.md
  Time zone           ${timeZone}

Try:
  ${curl} -X POST ${first}/api/v1/next ${json} ${shellQuote('{"prefix":"INV","document_ref":"invoice-4711"}')}
  ${curl} -X POST ${second}/api/v1/batch ${json} ${shellQuote('{"prefix":"INV","count":3}')}
  ${PROGRAM_NAME} members --server ${first}${trust}
  ${PROGRAM_NAME} cluster add --data-dir ${dataDir}
${canFailOver ? demo : ""}`;
}
