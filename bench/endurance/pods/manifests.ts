import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseAllDocuments } from "yaml";

/** The top of the repository, four folders above dist/bench/endurance/pods. */
const root = fileURLToPath(new URL("../../../../", import.meta.url));

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
  readonly periodSeconds: number;
  readonly failureThreshold: number;
}

export interface Container {
  readonly envFrom: readonly {
    readonly configMapRef?: { readonly name: string };
    readonly secretRef?: { readonly name: string };
  }[];
  readonly env: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?:
      | { readonly fieldRef: { readonly fieldPath: string } }
      | { readonly secretKeyRef: { readonly key: string } };
  }[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly startupProbe: Probe;
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
  readonly volumeMounts: readonly { readonly mountPath: string }[];
}

export type Labels = Readonly<Record<string, string>>;

export interface PodTemplate {
  readonly metadata: { readonly labels: Labels };
  readonly spec: { readonly terminationGracePeriodSeconds: number; readonly containers: readonly Container[] };
}

export interface Resource {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels: Labels };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: {
    readonly replicas?: number;
    readonly ordinals?: { readonly start: number };
    readonly podManagementPolicy?: string;
    readonly serviceName?: string;
    readonly selector?: Labels;
    readonly template?: PodTemplate;
    readonly ports?: readonly { readonly port: number; readonly targetPort: string }[];
  };
}

/** What a manifest in cluster/kubernetes declares. @throws where it is no YAML */
export function resourcesOf(name: string): readonly Resource[] {
  const text = readFileSync(join(root, "cluster/kubernetes", name), "utf8");
  return parseAllDocuments(text).map((document) => {
    if (document.errors.length > 0) throw document.errors[0];
    return document.toJS() as Resource;
  });
}

/** What runs nodes: those that vote, and learners. */
const nodes = ["folio.yaml", "learners.yaml"].flatMap(resourcesOf);

export function resource(kind: string, name: string): Resource {
  const found = nodes.filter((each) => each.kind === kind && each.metadata.name === name);
  if (found.length !== 1) throw new Error(`there are ${found.length} of ${kind} ${name}`);
  return found[0] as Resource;
}

export function templateOf({ metadata, spec }: Resource): PodTemplate {
  if (spec?.template === undefined) throw new Error(`${metadata.name} makes no pods`);
  return spec.template;
}

export function containerOf(owner: Resource): Container {
  const [container] = templateOf(owner).spec.containers;
  if (container === undefined) throw new Error("it runs no container");
  return container;
}

/** The variables that the Dockerfile sets. */
function imageEnvironment(): Record<string, string> {
  const lines = readFileSync(join(root, "Dockerfile"), "utf8").split("\n");
  const words = lines.filter((line) => line.startsWith("ENV ")).flatMap((line) => line.slice(4).trim().split(/\s+/));
  return Object.fromEntries(words.map((word) => word.split(/=(.*)/, 2) as [string, string]));
}

/**
 * What a container finds in its environment: the image's variables, and over them those that Kubernetes sets.
 * @param fields of its pod, by their paths
 * @param secret what the secret that it names holds
 */
export function environmentOf(container: Container, fields: Labels, secret: Labels = {}): Record<string, string> {
  const environment = imageEnvironment();
  for (const { configMapRef, secretRef } of container.envFrom) {
    if (configMapRef !== undefined) Object.assign(environment, resource("ConfigMap", configMapRef.name).data);
    if (secretRef !== undefined) Object.assign(environment, secret);
  }
  for (const { name, value, valueFrom } of container.env) {
    const given =
      valueFrom === undefined
        ? value
        : "fieldRef" in valueFrom
          ? fields[valueFrom.fieldRef.fieldPath]
          : (secret[valueFrom.secretKeyRef.key] ?? "");
    if (given === undefined) throw new Error(`${name} comes from nowhere`);
    environment[name] = given.replace(/\$\((\w+)\)/g, (_, other: string) => environment[other] ?? "");
  }
  return environment;
}
