import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseEnv } from "node:util";
import t from "tap";
import { parse } from "yaml";
import { loadConfig, variableNames } from "../../src/server/config/config.js";
import { peerHost, requirePeerTls } from "../../src/server/config/peer-port.js";
import { readSequencesFile } from "../../src/server/node/bootstrap/sequences-file.js";
import { backupCommand } from "../../src/tools/cli/backup/backup.js";
import { inventoryPorts, localPorts, storePorts } from "../../src/tools/cli/launcher/ports.js";
import { adaptToContainer } from "../../src/tools/cli/serve/container-env.js";
import {
  type Compose,
  type ComposeNode,
  compose,
  environmentOf,
  imageEnvironment,
  instructions,
  read,
  root,
  storesCommand,
} from "./container-files.js";

/** The Compose file as Docker resolves it: with its defaults (three nodes), and with the settings for five nodes. */
const three = compose({});
const five = compose(parseEnv(read("cluster/five.env")) as NodeJS.ProcessEnv);

/** The services that a profile starts, without --scale. */
function startedBy(file: Compose, profile: string | undefined): [string, ComposeNode][] {
  return Object.entries(file.services).filter(
    ([, { profiles, deploy }]) =>
      deploy?.replicas !== 0 && (profiles === undefined || (profile !== undefined && profiles.includes(profile))),
  );
}

/**
 * Variables in .env that only Compose reads. The Compose file sets them to "" in each node's environment, so that
 * changing one doesn't restart the nodes.
 */
const FOR_COMPOSE = [
  "COMPOSE_PROFILES",
  "FOLIO_ARCHIVE_DIR",
  "FOLIO_BACKUP_KEY",
  "FOLIO_GRAFANA_PASSWORD",
  "FOLIO_KEEP_BACKUPS",
];

/** The variables in a node's environment that nothing reads, such as misspelt settings. */
function unreadVariables(node: ComposeNode): readonly string[] {
  const known = [...variableNames, ...FOR_COMPOSE, "NODE_ENV", "FOLIO_CONTAINER", "FOLIO_COMPOSE", "FOLIO_SERVER"];
  return Object.keys(environmentOf(node)).filter((variable) => !known.includes(variable));
}

const clusters = [
  { title: "three nodes", nodes: startedBy(three, undefined), size: 3 },
  { title: "five nodes", nodes: startedBy(five, "five"), size: 5 },
];

for (const { title, nodes, size } of clusters) {
  t.test(`${title}: Compose starts exactly the initial members, each with its own name and id`, (t) => {
    t.equal(nodes.length, size);
    const members = nodes.map(([name], place) => ({ id: place + 1, address: `${name}:7070` }));
    for (const [place, [name, node]] of nodes.entries()) {
      const config = loadConfig(environmentOf(node));
      t.equal(config.nodeId, place + 1);
      t.strictSame(config.peers, members, `${name} knows all members`);
      t.equal(config.advertiseAddress, name, "the node advertises its service name");
      t.equal(config.host, "0.0.0.0", "the node listens on all interfaces, as a published port requires");
      t.equal(config.peerPort, 7070);
      t.equal(config.dataDir, "/data");
    }
    t.end();
  });

  t.test(`${title}: all initial members can find the sample sequences`, async (t) => {
    for (const [name, { configs, environment }] of nodes) {
      const mounted = configs.find(({ target }) => target === environment["SEQUENCES_FILE"]);
      const { file } = three.configs[mounted?.source ?? ""] ?? { file: "" };
      const { sequences } = await readSequencesFile(join(root, file));
      t.strictSame(
        sequences.map(({ prefix }) => prefix),
        ["SG", "INV", "PO", "SO", "QUO", "INVOICE"],
        name,
      );
    }
  });

  t.test(`${title}: every environment variable is a recognized node setting`, (t) => {
    for (const [name, node] of nodes) {
      t.strictSame(unreadVariables(node), [], name);
    }
    t.end();
  });

  t.test(`${title}: each node is published on the same ports as in a local cluster, on loopback only`, (t) => {
    for (const [place, [, node]] of nodes.entries()) {
      const { rest, grpc } = localPorts(place + 1);
      const config = loadConfig(environmentOf(node));
      t.strictSame(node.ports, [`127.0.0.1:${rest}:${config.port}`, `127.0.0.1:${grpc}:${config.grpcPort}`]);
    }
    t.end();
  });

  t.test(`${title}: each node has its own volume, a stop grace period and a readiness check`, (t) => {
    for (const [name, node] of nodes) {
      t.strictSame(node.volumes, [`${name}:/data`, "archive:/archive", "/tmp", "/tls", "/signing-key.pem"]);
      t.equal(node.read_only, true, "the root file system is read-only");
      t.ok(name in three.volumes);
      t.match(node.stop_grace_period, /^[1-9]\d+s$/);
      t.equal(node.restart, "unless-stopped");
      const port = loadConfig(environmentOf(node)).port;
      t.match(node.healthcheck.test.join(" "), `port: ${port}, path: '/ready'`);
    }
    t.end();
  });
}

t.test("the documented command for the stores needs no file that a fresh clone lacks", async (t) => {
  t.same(storesCommand().match(/(?<=--env-file )\S+/g), ["cluster/stores.env"]);
  t.match(read("docs/reference/older-services.md"), `\`${storesCommand()}\``);
});

t.test(
  "the store and central inventory services are published on their legacy ports, which don't conflict with node ports",
  (t) => {
    const file = compose(parseEnv(read("cluster/stores.env")) as NodeJS.ProcessEnv);
    const all = startedBy(file, "stores");
    const stock = all.filter(([, { profiles }]) => profiles !== undefined);
    const published = (nodes: readonly [string, ComposeNode][]) =>
      nodes.flatMap(([, { ports }]) => ports.map((port) => Number(port.split(":")[1])));
    const { stock: centralPort, metrics } = inventoryPorts(0);
    const stores = [1, 2, 3, 4].flatMap((place) => Object.values(storePorts(place, 0)));
    t.strictSame(published(stock), [centralPort, metrics, ...stores]);
    t.equal(new Set(published(all)).size, published(all).length, "no port is published twice");
    for (const [name, node] of stock) {
      const { join, voter, stock: settings, store } = loadConfig(environmentOf(node));
      t.strictSame(
        [join.length, voter, store?.id],
        [3, false, name === "stock" ? undefined : name.replace("store-", "")],
      );
      const inside = settings === undefined ? [store?.port, store?.pagePort] : [settings.port, settings.metricsPort];
      t.strictSame(
        node.ports.map((port) => Number(port.split(":")[2])),
        inside,
        name,
      );
      t.strictSame(
        node.volumes,
        [`${name}:/data`, "archive:/archive", "/tmp", "/tls", "/signing-key.pem"],
        "a store keeps its data in a named volume",
      );
    }
    t.end();
  },
);

t.test("daily backups run a valid folio command against all initial members and write to a volume", async (t) => {
  const service = three.services["backup"];
  const [name = "", folder = "", ...options] = service?.command ?? [];
  const command = backupCommand().exitOverride();
  t.equal(command.name(), name);
  command.action(() => undefined);
  await command.parseAsync([folder, ...options], { from: "user" });
  t.match(command.opts(), { every: 24 * 3_600_000, keep: 7 });
  t.strictSame(service?.volumes, [`backups:${folder}`, "/tmp", "/tls/ca.crt"]);
  t.equal(folder, imageEnvironment()["DATA_DIR"], "backups go to a folder that the image's user can write to");
  const { port } = loadConfig({});
  const founders = startedBy(three, undefined).map(([founder]) => `${founder}:${port}`);
  t.equal(service?.environment["FOLIO_SERVER"], founders.join(","));
  t.strictSame(service?.profiles, ["backups"]);
});

t.test(
  "no two sections of the proxy share a name, which the pinned HAProxy rejects and older ones accept",
  async (t) => {
    const names: readonly string[] =
      read("cluster/proxy/haproxy.cfg").match(/(?<=^(?:frontend|backend|listen) )\S+/gm) ?? [];
    t.not(names.length, 0);
    t.strictSame(names, [...new Set(names)]);
  },
);

t.test("the load balancer routes requests to every node that is ready, and to no others", (t) => {
  const [rest = "", grpc = ""] = read("cluster/proxy/haproxy.cfg").split("\nbackend ").slice(1);
  const { port, grpcPort } = loadConfig({});
  const founders = startedBy(five, "five").map(([name]) => name);
  const lines = (text: string) => [...text.matchAll(/^ {2}server (.+)$/gm)].map(([, line]) => line);
  t.strictSame(
    lines(rest),
    founders.map((name) => `${name} ${name}:${port}`),
  );
  t.strictSame(
    lines(grpc),
    [" proto h2 check-proto h1", ""].flatMap((plain) =>
      founders.map((name) => `${name} ${name}:${grpcPort}${plain} port ${port}`),
    ),
  );
  t.match(read("cluster/proxy/haproxy.cfg"), "option httpchk GET /ready\n");
  const proxy = startedBy(three, "proxy").find(([name]) => name === "proxy")?.[1];
  const binds = [...read("cluster/proxy/haproxy.cfg").matchAll(/^ {2}bind :(\d+)/gm)].map(([, bound]) => bound);
  t.strictSame(
    proxy?.ports,
    [...new Set(binds)].map((bound) => `127.0.0.1:${bound}:${bound}`),
  );
  t.strictSame(proxy?.volumes, ["./cluster/proxy/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]);
  t.end();
});

const learner = three.services["learner"];
/** A container's network interfaces, from which a learner takes the address that it advertises. */
const container = () => ({ eth0: [{ address: "172.18.0.7", internal: false }] });

t.test("--scale learner=N starts learners that join through any initial member and leave when stopped", (t) => {
  if (learner === undefined) throw new Error("the Compose file has no learner service");
  t.equal(learner.deploy?.replicas, 0, "no learner starts without --scale");
  const config = loadConfig(environmentOf(learner), container);
  const founders = startedBy(three, undefined).map(([name]) => name);
  t.match(config, { nodeId: "auto", peers: [], voter: false, leave: true, host: "0.0.0.0", dataDir: "/data" });
  t.strictSame(
    config.join,
    founders.map((name) => `${name}:7070`),
    "learners join by service name",
  );
  t.equal(
    config.advertiseAddress,
    "172.18.0.7",
    "a learner advertises its IP address, because all learners share the service name",
  );
  t.strictSame(learner.depends_on, founders, "learners stop before the members that remove them");
  t.strictSame(
    learner.volumes,
    ["archive:/archive", "/tmp", "/tls", "/signing-key.pem"],
    "learners have no named data volume, which they would all share",
  );
  t.match(learner.stop_grace_period, /^[1-9]\d+s$/);
  t.strictSame(unreadVariables(learner), []);
  t.end();
});

t.test("every possible learner is published on its own loopback port", (t) => {
  const ranges = (learner?.ports ?? []).map((port) =>
    /^127\.0\.0\.1:(\d+)-(\d+):(\d+)$/.exec(port)?.slice(1).map(Number),
  );
  const config = loadConfig(environmentOf(learner ?? (startedBy(three, undefined)[0]?.[1] as ComposeNode)), container);
  t.strictSame(
    ranges.map((range) => range?.[2]),
    [config.port, config.grpcPort],
  );
  const taken = [1, 2, 3, 4, 5].flatMap((id) => Object.values(localPorts(id)));
  for (const [first = 0, last = 0] of ranges.map((range) => range ?? [])) {
    t.equal(last - first, 9);
    t.notOk(taken.some((port) => port >= first && port <= last));
  }
  t.end();
});

t.test(
  "the scaling guide in docs/operations/containers.md uses the same ports and variables as the Compose file",
  (t) => {
    const section = read("docs/operations/containers.md").split("## Learners")[1]?.split("\n## ")[0] ?? "";
    t.match(section, "--scale learner=2");
    for (const [name, value] of Object.entries(learner?.environment ?? {})) {
      if (["NODE_ID", "ADVERTISE_ADDRESS", "VOTER", "LEAVE"].includes(name)) t.match(section, `${name}=${value}`);
    }
    t.match(section, "8090");
    t.end();
  },
);

t.test("every node accepts all the settings in .env.example", async (t) => {
  const example = read(".env.example").replaceAll("<generated-key>", "a-key");
  const dotEnv = parseEnv(example.replaceAll(/^#(?=[A-Z_]+=)/gm, "")) as NodeJS.ProcessEnv;
  const nodes = Object.entries(compose({}).services).filter(([, { environment }]) => environment?.["NODE_ID"]);
  t.equal(nodes.length, 11);
  for (const [name, node] of nodes) {
    const { nodeId, host, dataDir, peers, ...config } = loadConfig(environmentOf(node, dotEnv), container);
    const withoutDotEnv = loadConfig(environmentOf(node), container);
    t.same(
      [nodeId, host, dataDir, peers],
      [withoutDotEnv.nodeId, withoutDotEnv.host, withoutDotEnv.dataDir, withoutDotEnv.peers],
      name,
    );
    t.match(config, { timeZone: "Europe/Berlin", autoCreate: false, apiKeys: [{ name: "erp" }] }, name);
  }
});

t.test("Compose and the manifests default to the container's time zone, and the image alone has none", async (t) => {
  const zones = (dotEnv: NodeJS.ProcessEnv) =>
    startedBy(compose(dotEnv), "five").map(([, node]) => environmentOf(node, dotEnv)["TIME_ZONE"]);
  for (const dotEnv of [{}, { TIME_ZONE: "" }]) t.same(zones(dotEnv), Array(5).fill("local"));
  for (const name of ["TIME_ZONE", "FOLIO_TIME_ZONE"]) t.same(zones({ [name]: "UTC" }), Array(5).fill("UTC"), name);
  const zoneIn = (variables: NodeJS.ProcessEnv) => {
    const env: NodeJS.ProcessEnv = { ...imageEnvironment(), ...variables };
    adaptToContainer(env);
    return env["TIME_ZONE"];
  };
  t.match(read("cluster/kubernetes/folio.yaml"), "name: FOLIO_STATEFULSET");
  t.same([zoneIn({ FOLIO_STATEFULSET: "default/folio" }), zoneIn({})], ["local", undefined]);
});

t.test("changing a Compose-only variable in .env doesn't reconfigure or restart any node", async (t) => {
  const dotEnv = Object.fromEntries(FOR_COMPOSE.map((name) => [name, "true"]));
  for (const [name, node] of Object.entries(compose(dotEnv).services)) {
    const before = three.services[name];
    if (before?.environment?.["NODE_ID"]) t.same(environmentOf(node, dotEnv), environmentOf(before), name);
  }
});

t.test("the signing key in .env is mounted into every node and nothing else, and is optional", async (t) => {
  for (const [dotEnv, source] of [
    [{}, undefined],
    [{ SIGNING_KEY_FILE: "./a.pem" }, "./a.pem"],
    [{ FOLIO_SIGNING_KEY_FILE: "./b.pem" }, "./b.pem"],
    [{ SIGNING_KEY_FILE: "./a.pem", FOLIO_SIGNING_KEY_FILE: "./b.pem" }, "./b.pem"],
  ] as const) {
    for (const [name, service] of Object.entries(compose(dotEnv).services)) {
      const mounts = service.volumes.filter((volume) => volume.endsWith(".pem"));
      if (!service.environment?.["NODE_ID"]) t.same(mounts, [], name);
      else {
        const { signingKeyFile } = loadConfig(environmentOf(service, dotEnv), container);
        if (source === undefined) t.equal(signingKeyFile, "", name);
        else t.same(mounts, [`${source}:${signingKeyFile}`], name);
      }
    }
  }
});

t.test("all nodes and the restore service share one archive, unless .env overrides it", async (t) => {
  const targets = (dotEnv: NodeJS.ProcessEnv) =>
    Object.entries(compose(dotEnv).services)
      .filter(([name, { environment }]) => name === "restore" || environment?.["NODE_ID"])
      .map(([, service]) => environmentOf(service, dotEnv)["BACKUP_TO"]);
  // The 11 node services and the restore service.
  t.same(targets({}), Array(12).fill("/archive"));
  t.same(targets({ BACKUP_TO: "s3://a/b" }), Array(12).fill("s3://a/b"));
  t.same(targets({ FOLIO_BACKUP_TO: "s3://a/b" }), Array(12).fill("s3://a/b"));
  t.same(targets({ BACKUP_TO: "" }), Array(12).fill(""));
  const mounts = Object.entries(compose({ FOLIO_ARCHIVE_DIR: "/share" }).services).flatMap(([name, { volumes }]) =>
    volumes
      .filter((volume) => volume.includes(":/archive"))
      .map((volume) => (name === "drill" ? [name, volume] : volume)),
  );
  t.same(mounts, [...Array(12).fill("/share:/archive"), ["drill", "/share:/archive:ro"]]);
  t.equal(three.volumes["archive"], null, "the archive is an ordinary volume, which `down --volumes` deletes");
  t.match(
    instructions("RUN").join("\n"),
    /install -d -o node .* \/archive/,
    "the image's user can write to the archive",
  );
});

t.test(
  "the Compose file is secure by default: no built-in API key, no unauthenticated admin calls and no public ports",
  (t) => {
    const ports = Object.values(three.services).flatMap((service) => service.ports ?? []);
    t.ok(ports.every((port) => port.startsWith("127.0.0.1:")));
    for (const [, node] of startedBy(five, "five")) {
      const config = loadConfig(environmentOf(node));
      t.strictSame([config.apiKeys, config.adminApiKeys], [[], []]);
      t.strictSame(
        [config.demoEnabled, config.stock, config.store, config.orders.atRest],
        [false, undefined, undefined, false],
      );
    }
    t.end();
  },
);

t.test("every node under Compose starts without keys or certificates, unless .env forbids that", async (t) => {
  const configs = (dotEnv: NodeJS.ProcessEnv) =>
    Object.values(compose(dotEnv).services)
      .filter(({ environment }) => environment?.["NODE_ID"])
      .map((node) => loadConfig(environmentOf(node, dotEnv), container));
  const allowed = (dotEnv: NodeJS.ProcessEnv) =>
    configs(dotEnv).flatMap(({ allowAnonymous, allowPlainPeers }) => [allowAnonymous, allowPlainPeers]);
  t.same(allowed({}), Array(22).fill(true));
  t.same(allowed({ ALLOW_ANONYMOUS: "false", FOLIO_ALLOW_PLAIN_PEERS: "false" }), Array(22).fill(false));
  t.same(allowed({ FOLIO_ALLOW_ANONYMOUS: "false", ALLOW_PLAIN_PEERS: "false" }), Array(22).fill(false));
});

t.test("the image and the systemd unit allow nothing, and a single container has a private peer port", async (t) => {
  for (const file of ["Dockerfile", "cluster/systemd/folio.service"]) t.notMatch(read(file), "ALLOW_", file);
  const config = loadConfig(imageEnvironment());
  t.same([config.host, peerHost(config)], ["0.0.0.0", "127.0.0.1"]);
  t.doesNotThrow(() => requirePeerTls(config));
});

t.test("proxy, monitoring and order settings in .env reach every node", (t) => {
  const told = { TRUSTED_PROXIES: "172.16.0.0/12", MONITORING_KEYS: "watch-key", ORDERS_ENABLED: "true" };
  const file = compose(Object.fromEntries(Object.entries(told).map(([name, value]) => [`FOLIO_${name}`, value])));
  for (const [name, node] of [...startedBy(file, "five"), ["learner", file.services["learner"]] as const]) {
    t.match(node && environmentOf(node), told, name);
  }
  t.end();
});

t.test("voters listen on the legacy ports set in .env and drain proxy connections on shutdown", async (t) => {
  const file = compose({ FOLIO_USERS_PORT: "8081", FOLIO_ORDERS_PORT: "8082", FOLIO_AUDIT_LOGS_PORT: "8083" });
  const checkMs = Number(/check inter (\d+)ms fall 1 /.exec(read("cluster/proxy/haproxy.cfg"))?.[1]);
  const found = startedBy(file, undefined).map(([, node]) => {
    const { orders, shutdownDrainMs } = loadConfig(environmentOf(node));
    return [orders.users?.port, orders.orders?.port, orders.auditLogs?.port, shutdownDrainMs > checkMs];
  });
  t.strictSame(found, Array(3).fill([8081, 8082, 8083, true]));
});

t.test("every container's log has a size limit", async (t) => {
  const unlimited = Object.entries(three.services).filter(([, { logging }]) => !logging?.options["max-size"]);
  t.strictSame(unlimited, []);
});

t.test("a single always-enabled service builds the image that all services run", (t) => {
  const services = Object.entries(five.services).filter(([name]) => /^(folio-\d|learner)$/.test(name));
  t.equal(services.length, 6);
  const builders = services.filter(([, { build }]) => build !== undefined).map(([name]) => name);
  t.strictSame(
    builders,
    startedBy(three, undefined)
      .slice(0, 1)
      .map(([name]) => name),
  );
  for (const [name, { image, pull_policy }] of services)
    t.strictSame([image, pull_policy], ["folio:local", "never"], name);
  t.end();
});

t.test("the image only copies files that exist and that .dockerignore allows", (t) => {
  t.equal(startedBy(three, undefined)[0]?.[1].build, ".", "the build context is the repository's root");
  const ignore = read(".dockerignore").split("\n");
  t.ok(ignore.includes("*"), ".dockerignore excludes everything by default");
  const copied = instructions("COPY").filter((line) => !line.startsWith("--from"));
  const sources = copied.flatMap((line) => line.split(/\s+/).slice(0, -1));
  t.ok(sources.length > 10);
  const { workspaces } = JSON.parse(read("package.json")) as { readonly workspaces: readonly string[] };
  const absent = workspaces.filter((folder) => !sources.includes(`${folder}/package.json`));
  t.strictSame(absent, [], "npm sbom finds every workspace");
  for (const source of sources) {
    t.ok(existsSync(join(root, source)), `${source} exists`);
    t.ok(ignore.includes(`!${source}`), `.dockerignore allows ${source}`);
  }
  t.end();
});

t.test("tests run on the oldest supported Node.js version and on the version in the Docker image", (t) => {
  const { engines } = JSON.parse(read("package.json")) as { readonly engines: { readonly node: string } };
  const releases = /^node_releases=\((.+)\)$/m.exec(read(".ci/run"))?.[1]?.split(" ") ?? [];
  const [, inImage] = /^node:(\d+)-/.exec(instructions("FROM")[0] ?? "") ?? [];
  t.strictSame(releases.slice(0, 2), [engines.node.replace(">=", ""), inImage]);
  t.match(read("README.md"), `Node.js ${inImage}`);
  t.end();
});

interface WorkflowJob {
  readonly needs?: string | readonly string[];
  readonly container?: string;
  readonly "continue-on-error"?: boolean;
  readonly steps: readonly { readonly run?: string }[];
}

t.test("CI runs the Compose tests outside a container, and publishes only after every required job", (t) => {
  const { jobs } = parse(read(".github/workflows/build.yml")) as {
    readonly jobs: Readonly<Record<string, WorkflowJob>>;
  };
  const running = (command: RegExp) =>
    Object.keys(jobs).filter((name) => jobs[name]?.steps.some(({ run = "" }) => command.test(run)));
  const before = (name: string): string[] => [jobs[name]?.needs ?? []].flat().flatMap((one) => [one, ...before(one)]);
  const publishing = running(/npm publish|docker push/);
  t.strictSame(publishing, ["package", "image"]);
  t.has(jobs["package"], { "runs-on": "ubuntu-latest", permissions: { "id-token": "write" } }, "npm can trust the job");
  t.notMatch(JSON.stringify(jobs["package"]), "secrets.", "npm gets no stored token");
  const optional = Object.keys(jobs).filter((name) => jobs[name]?.["continue-on-error"]);
  t.ok(
    optional.every((name) => ["macos", "windows"].includes(name)),
    "no job on Linux is optional",
  );
  for (const name of publishing) {
    const missing = Object.keys(jobs).filter((job) => !publishing.includes(job) && !before(name).includes(job));
    t.strictSame(missing, optional, `jobs that ${name} doesn't wait for`);
  }
  t.strictSame(running(/test:containers/), ["compose"]);
  t.equal(jobs["compose"]?.container, undefined);
  t.end();
});

t.test("the image runs `folio node` unprivileged, stops on SIGTERM and stores data in a volume", (t) => {
  const { bin, version, license } = JSON.parse(read("package.json")) as {
    readonly bin: { readonly folio: string };
    readonly version: string;
    readonly license: string;
  };
  const images = instructions("FROM");
  t.strictSame(
    images,
    ["node:24-bookworm-slim AS build", "debian:bookworm-slim"],
    "the final image has neither npm nor compilers",
  );
  t.match(instructions("COPY").join("\n"), "--from=build /usr/local/bin/node /usr/local/bin/node");
  t.strictSame(instructions("ENTRYPOINT"), ['["folio"]']);
  t.match(instructions("RUN").join("\n"), `exec node --no-memory-reducer /folio/${bin.folio} "$@"`);
  t.strictSame(instructions("CMD"), ['["node"]']);
  t.strictSame(instructions("USER"), ["1000"], "the user is numeric, so Kubernetes can verify that it isn't root");
  t.strictSame(instructions("STOPSIGNAL"), ["SIGTERM"]);
  t.strictSame(instructions("VOLUME"), [`${imageEnvironment()["DATA_DIR"]} /tmp`]);
  t.match(instructions("HEALTHCHECK")[0], "/livez'");
  t.match(instructions("RUN").join("\n"), "npm ci --omit=dev --ignore-scripts && mv node_modules /libraries");
  t.ok(instructions("COPY").includes("--from=build /libraries node_modules"));
  const labels = instructions("LABEL").join(" ");
  for (const [name, value] of Object.entries({ version, licenses: license })) {
    t.match(labels, `org.opencontainers.image.${name}="${value}"`);
  }
  const { port, grpcPort, peerPort } = loadConfig({});
  t.strictSame(instructions("EXPOSE"), [`${port} ${grpcPort} ${peerPort}`]);
  t.end();
});

t.test("the pages on settings describe exactly the variables that exist", (t) => {
  const pages = read("docs/configuration.md") + read("docs/shop/settings.md");
  const rows = pages.matchAll(/^\| ((?:`[A-Z_]+`(?:, )?)+) \| .+ \| .+ \|$/gm);
  const documented = [...rows].flatMap(([, names = ""]) => names.replaceAll("`", "").split(", "));
  t.strictSame(documented.sort(), [...variableNames].sort());
  t.end();
});
