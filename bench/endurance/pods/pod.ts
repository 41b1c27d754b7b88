import { type ClientRequest, get } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { describeExit, NodeProcess, nodeCommand } from "../../../cluster/node-process.js";
import { type Container, containerOf, type Labels, type Probe, type Resource, templateOf } from "./manifests.js";
import { Sandbox } from "./sandbox.js";

/** What Kubernetes gives a probe unless it is told otherwise. */
const PROBE_MS = 1000;
const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

export interface PodOptions {
  readonly name: string;
  /** The StatefulSet or Deployment that it belongs to. */
  readonly owner: Resource;
  readonly address: string;
  readonly environment: NodeJS.ProcessEnv;
  readonly hosts: string;
  readonly volume: string;
  readonly logPath: string;
  /** How long one of Kubernetes' seconds lasts. */
  readonly secondMs: number;
  /** Its readiness has changed, or it is about to end. */
  readonly changed: (pod: Pod) => void;
  /** What should not have been, in a sentence. */
  readonly fault: (sentence: string) => void;
}

/** One pod, and what the kubelet does with it: it probes, and ends it in order. */
export class Pod {
  readonly #options: PodOptions;
  readonly #container: Container;
  readonly #sandbox: Sandbox;
  readonly #process: NodeProcess;
  #isReady = false;
  #isEnding = false;

  private constructor(options: PodOptions, sandbox: Sandbox, process: NodeProcess) {
    this.#options = options;
    this.#container = containerOf(options.owner);
    this.#sandbox = sandbox;
    this.#process = process;
    void this.#watch();
    void process.exited.then((exit) => {
      if (!this.#isEnding) options.fault(`${options.name} ended by itself: ${describeExit(exit)}`);
    });
  }

  static async start(options: PodOptions): Promise<Pod> {
    const { address, hosts, volume, environment, logPath, secondMs } = options;
    const drainMs = Math.round((Number(environment["SHUTDOWN_DRAIN_MS"] ?? 0) * secondMs) / 1000);
    const sandbox = await Sandbox.open({ address, hosts, volume });
    const process = await NodeProcess.start({
      id: 0,
      command: nodeCommand(),
      within: sandbox.entrance,
      env: { PATH, ...environment, SHUTDOWN_DRAIN_MS: String(drainMs) },
      logPath,
    });
    return new Pod(options, sandbox, process);
  }

  get name(): string {
    return this.#options.name;
  }

  get owner(): Resource {
    return this.#options.owner;
  }

  get address(): string {
    return this.#options.address;
  }

  /** Of its REST port. */
  get origin(): string {
    return `http://${this.address}:${this.#portOf("http")}`;
  }

  get labels(): Labels {
    return templateOf(this.#options.owner).metadata.labels;
  }

  /** Services lead to it. */
  get isReady(): boolean {
    return this.#isReady && !this.#isEnding;
  }

  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** As on an eviction: it has its grace to end in order. */
  async delete(): Promise<void> {
    const { name, owner, fault, changed } = this.#options;
    this.#isEnding = true;
    changed(this);
    const graceMs = templateOf(owner).spec.terminationGracePeriodSeconds * 1000;
    const over = new AbortController();
    const late = pause(graceMs, undefined, { signal: over.signal }).then(
      () => {
        fault(`${name} did not end within its grace of ${graceMs} ms`);
        this.#process.signal("SIGKILL");
      },
      () => undefined,
    );
    this.#process.signal("SIGTERM");
    const exit = await this.#process.exited;
    over.abort();
    await late;
    if (exit.code !== 0) fault(`${name} was told to end: ${describeExit(exit)}`);
    this.#sandbox.close();
  }

  /** With its machine: nobody is told. */
  async lose(): Promise<void> {
    this.#sandbox.cut();
    await this.kill();
    this.#options.changed(this);
  }

  async kill(): Promise<void> {
    this.#isEnding = true;
    this.#process.signal("SIGKILL");
    await this.#process.exited;
    this.#sandbox.close();
  }

  async #watch(): Promise<void> {
    const { startupProbe, livenessProbe, readinessProbe } = this.#container;
    if (!(await this.#until(startupProbe, true))) return;
    void this.#until(livenessProbe, false).then((isDead) => {
      if (isDead) this.#options.fault(`${this.name} would have been started anew: it does not answer`);
    });
    for (;;) {
      for (const state of [true, false]) {
        if (!(await this.#until(readinessProbe, state))) return;
        this.#isReady = state;
        this.#options.changed(this);
      }
    }
  }

  /** Asks until the answer is a success, or has failed as often as it may. @returns whether it came to that before the pod's end */
  async #until(probe: Probe, state: boolean): Promise<boolean> {
    let failures = 0;
    for (;;) {
      const isWell = await this.#ask(probe);
      if (this.#isEnding) return false;
      failures = isWell ? 0 : failures + 1;
      if (state ? isWell : failures >= probe.failureThreshold) return true;
      await pause(probe.periodSeconds * this.#options.secondMs);
    }
  }

  #portOf(name: string): number {
    return this.#container.ports.find((port) => port.name === name)?.containerPort ?? Number.NaN;
  }

  #ask({ httpGet: { path, port: name } }: Probe): Promise<boolean> {
    const port = this.#portOf(name);
    return new Promise((resolve) => {
      const asked: ClientRequest = get(
        { host: this.address, port, path, agent: false, timeout: PROBE_MS },
        (answer) => {
          answer.resume();
          resolve(answer.statusCode === 200);
        },
      );
      asked.once("timeout", () => asked.destroy());
      asked.once("error", () => resolve(false));
    });
  }
}
