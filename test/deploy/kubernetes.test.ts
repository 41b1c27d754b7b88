import t from "tap";
import {
  containerOf,
  environmentOf,
  resource as only,
  resourcesOf,
  templateOf,
} from "../../bench/endurance/pods/manifests.js";
import { backupCommand } from "../../src/cli/backup/backup.js";
import { type Config, loadConfig, variableNames } from "../../src/node/config/config.js";

interface CronJob {
  readonly spec: {
    readonly jobTemplate: {
      readonly spec: {
        readonly template: { readonly spec: { readonly containers: readonly { readonly args: readonly string[] }[] } };
      };
    };
  };
}

const founders = only("StatefulSet", "folio");

function founder(ordinal: number): Config {
  const fields = {
    "metadata.labels['apps.kubernetes.io/pod-index']": `${ordinal}`,
    "metadata.name": `folio-${ordinal}`,
  };
  return loadConfig(environmentOf(containerOf(founders), fields));
}

t.test("every founder knows itself and the others by names that outlast its address", (t) => {
  const { replicas = 0, ordinals, serviceName } = founders.spec ?? {};
  t.equal(replicas, 3);
  const configs = Array.from({ length: replicas }, (_, place) => founder((ordinals?.start ?? 0) + place));
  for (const { nodeId, advertiseAddress, peers, peerPort } of configs) {
    t.equal(peers.length, replicas);
    t.match(
      peers,
      [{}, {}, {}].map((_, place) => ({ id: place + 1 })),
    );
    t.equal(peers.find(({ id }) => id === nodeId)?.address, `${advertiseAddress}:${peerPort}`);
    t.equal(advertiseAddress, `folio-${nodeId}.${serviceName}`);
  }
  t.same(
    configs.map(({ nodeId }) => nodeId),
    [1, 2, 3],
  );
  t.end();
});

t.test("learners join the founders, and leave when they are stopped", (t) => {
  const fields = { "status.podIP": "10.1.2.3" };
  const config = loadConfig(environmentOf(containerOf(only("Deployment", "folio-learner")), fields));
  t.match(config, { nodeId: "auto", voter: false, leave: true, advertiseAddress: "10.1.2.3", peers: [] });
  t.same(
    [...config.join],
    founder(1).peers.map(({ address }) => address),
  );
  t.end();
});

t.test("the backup of each night is a command that folio knows", async (t) => {
  const [, job] = resourcesOf("backups.yaml") as unknown as readonly CronJob[];
  const [container] = job?.spec.jobTemplate.spec.template.spec.containers ?? [];
  const [name = "", folder = "", ...options] = container?.args ?? [];
  const command = backupCommand().exitOverride();
  t.equal(command.name(), name);
  command.action(() => undefined);
  await command.parseAsync([folder, ...options], { from: "user" });
  t.match(command.opts(), { keep: 7, server: "http://folio:8080" });
});

t.test("ports, probes, volumes and selectors fit what nodes do", (t) => {
  const { port, grpcPort, peerPort, shutdownDrainMs } = founder(1);
  t.equal(shutdownDrainMs, 5000, "services lag behind by a second or so");
  for (const resource of [founders, only("Deployment", "folio-learner")]) {
    const container = containerOf(resource);
    t.same(
      container.ports.map(({ name, containerPort }) => [name, containerPort]),
      [
        ["http", port],
        ["grpc", grpcPort],
        ["peer", peerPort],
      ],
    );
    t.match(container, {
      livenessProbe: { httpGet: { path: "/livez", port: "http" } },
      readinessProbe: { httpGet: { path: "/ready", port: "http" } },
      volumeMounts: [{ mountPath: "/data" }],
      securityContext: { readOnlyRootFilesystem: true },
    });
    t.ok(templateOf(resource).spec.terminationGracePeriodSeconds >= 5 + 20, "the drain, and what a node takes at most");
    const known = new Set<string>([...variableNames, "POD_NAME"]);
    t.same(
      container.env.filter(({ name }) => !known.has(name)),
      [],
      "every variable is one that nodes read",
    );
  }
  t.same(
    Object.keys(only("ConfigMap", "folio").data ?? {}).filter((name) => !variableNames.some((known) => known === name)),
    [],
  );
  const labels = founders.spec?.template?.metadata.labels ?? {};
  for (const service of ["folio", "folio-peers"]) {
    const { selector = {}, ports = [] } = only("Service", service).spec ?? {};
    t.match(labels, selector, `${service} finds the nodes`);
    const named = new Map<string, number>(
      containerOf(founders).ports.map(({ name, containerPort }) => [name, containerPort]),
    );
    for (const { port: own, targetPort } of ports) t.equal(named.get(targetPort), own);
  }
  t.end();
});
