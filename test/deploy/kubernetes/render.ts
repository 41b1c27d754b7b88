import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { WAIT_MS } from "../../cluster/harness/wait.js";
import { root } from "../../docs/page.js";

export const CHART = join(root, "cluster/kubernetes/chart");

export interface Resource {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: { readonly replicas?: number; readonly template?: PodTemplate };
}

interface PodTemplate {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: PodSpec;
}

export interface Container {
  readonly name: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env: readonly { readonly name: string; readonly value?: string }[];
  readonly envFrom?: readonly object[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
  readonly startupProbe?: Probe;
}

interface Probe {
  readonly httpGet: { readonly scheme?: string };
}

interface PodSpec {
  readonly initContainers?: readonly Container[];
  readonly containers: readonly Container[];
  readonly volumes?: readonly {
    readonly name: string;
    readonly projected?: { readonly sources: readonly object[] };
    readonly secret?: object;
  }[];
}

export function resourcesIn(text: string): readonly Resource[] {
  return parseAllDocuments(text).flatMap((document) => {
    if (document.errors.length > 0) throw document.errors[0];
    const resource = document.toJS() as Resource | null;
    return resource === null ? [] : [resource];
  });
}

/** Renders the chart with ALLOW_PLAIN_PEERS, unless the values' settings name it. */
export function render(values: object, release = "folio", chart = CHART): readonly Resource[] {
  const settings = { ALLOW_PLAIN_PEERS: true, ...Object(values).settings };
  const { status, stdout, stderr } = spawnSync("helm", ["template", release, chart, "--values", "-"], {
    input: JSON.stringify({ ...values, settings }),
    encoding: "utf8",
    timeout: WAIT_MS,
  });
  if (status !== 0) throw new Error(stderr);
  return resourcesIn(stdout);
}

export const byName = (resources: readonly Resource[]) =>
  Object.fromEntries(resources.map((one) => [`${one.kind} ${one.metadata.name}`, one]));
