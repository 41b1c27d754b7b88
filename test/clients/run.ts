import type { Test } from "tap";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { deadAddress, scriptedNode } from "../client/scripted-node.js";
import { ADMIN_KEY } from "../cluster/harness/real-cluster.js";
import { fetch, until } from "../cluster/harness/wait.js";
import {
  type Certificate,
  type FaultyProxy,
  faultyProxyTo,
  faultyRestProxyTo,
  type ProxyOptions,
} from "./faulty-proxy.js";
import { type Firewall, firewallTo } from "./firewall.js";
import type { Driver, Fields, Outcome } from "./language.js";

/** clients/behaviours.yaml says what each part means. */
export interface Behaviour {
  readonly name: string;
  readonly steps: readonly Fields[];
  readonly not_in?: string;
  readonly only_in?: string;
}

const DRAWS_GATHERED = 40;
const DRAWS_IN_FLIGHT_MIN = 256;

export const CLIENT_KEY = "test-client";
const apiKeys: Readonly<Record<string, string>> = { client: CLIENT_KEY, administrator: ADMIN_KEY };

export async function leaderOf(cluster: LocalCluster): Promise<number> {
  let leader: number | null = null;
  const hasLeader = async () => {
    const response = await fetch(`${cluster.rest(cluster.ids[0] ?? 1)}/api/v1/cluster`, {
      headers: { "x-api-key": CLIENT_KEY },
    });
    leader = ((await response.json()) as { readonly leader_id: number | null }).leader_id;
    return typeof leader === "number";
  };
  await until(hasLeader, { what: "a leader" });
  return Number(leader);
}

/** The client and cluster that a behaviour runs against. */
export interface Setting {
  readonly driver: Driver;
  readonly cluster: LocalCluster;
  readonly certificate: Certificate;
  readonly prefix: string;
  readonly usesRest: boolean;
}

/** Runs the steps of one behaviour with one client. */
export class Run {
  readonly #t: Test;
  readonly #setting: Setting;
  readonly #proxies: FaultyProxy[] = [];
  readonly #firewalls: Firewall[] = [];
  #outage: Promise<unknown> | undefined;
  readonly #texts: Map<string, string>;
  #clientProxies: readonly FaultyProxy[] = [];

  constructor(t: Test, setting: Setting) {
    this.#t = t;
    this.#setting = setting;
    this.#texts = new Map([["prefix", setting.prefix]]);
    t.teardown(async () => {
      try {
        await setting.driver.run("close", {});
      } finally {
        await this.#outage;
        for (const firewall of this.#firewalls) firewall.close();
        await Promise.all(this.#proxies.map((proxy) => proxy.close()));
      }
    });
  }

  async step({
    gives,
    fails,
    asked,
    times = 1,
    closing = false,
    meanwhile,
    in_order,
    ...calls
  }: Fields): Promise<void> {
    const [[call, given] = ["", {}]] = Object.entries(calls);
    if (call === "kill") return this.#kill(String(given));
    if (call === "firewalls") return this.#disturb(given);
    if (call === "http_proxy") return this.#setProxy();
    const fields = this.#expand(given) as Fields;
    const sent = call === "client" ? await this.#clientOptions(fields) : fields;
    const { driver } = this.#setting;
    const under = Array.from({ length: Number(times) }, () => driver.run(call, sent));
    if (closing === true || meanwhile !== undefined) {
      const arrived = Promise.all(this.#clientProxies.map((proxy) => proxy.reached(Number(times))));
      // Stop waiting if the calls end without having reached the proxy.
      const haveArrived = await Promise.race([arrived.then(() => true), Promise.all(under).then(() => false)]);
      this.#t.ok(haveArrived, "all calls reached the proxy before they ended");
      for (const step of (meanwhile ?? []) as readonly Fields[]) await this.step(step);
      if (closing === true) await driver.run("close", {});
    }
    const outcomes = await Promise.all(under);
    const what = `${call} ${JSON.stringify(fields)}`;
    for (const outcome of outcomes) this.#judge(outcome, { gives, fails }, what);
    const different = new Set(outcomes.map((outcome) => JSON.stringify(outcome)));
    if (times !== 1) this.#t.equal(different.size, times, "each call gets a distinct response");
    if (in_order === true) this.#judgeOrder(outcomes);
    if (asked !== undefined) this.#t.equal(this.#asked(), asked, `calls received after ${what}`);
  }

  #judge(outcome: Outcome, { gives, fails }: Fields, what: string): void {
    if ("error" in outcome && typeof outcome.error["idempotency_key"] === "string") {
      this.#texts.set("key", outcome.error["idempotency_key"]);
    }
    if ("answer" in outcome) {
      const reservation = (outcome.answer as Fields | null)?.["reservation_id"];
      if (typeof reservation === "string") this.#texts.set("reservation", reservation);
      const message = (outcome.answer as Fields | null)?.["message_id"];
      if (typeof message === "string") this.#texts.set("message", message);
    }
    if (fails !== undefined) this.#t.match(outcome, { error: this.#expand(fails) }, what);
    else if (gives !== undefined) this.#t.match(outcome, { answer: this.#expand(gives) }, what, { outcome });
    else this.#t.same(outcome, { answer: null }, what);
  }

  #judgeOrder(outcomes: readonly Outcome[]): void {
    const counters = outcomes.map((outcome) => Number(Object(outcome).answer?.counter));
    const overtaking = counters.filter((counter, at) => counter < (counters[at - 1] ?? 0));
    this.#t.same(overtaking, [], "no draw overtook an earlier call");
  }

  #asked(): number {
    return this.#clientProxies.reduce((sum, proxy) => sum + proxy.asked(), 0);
  }

  #disturb(fault: unknown): void {
    if (fault === "forget") for (const firewall of this.#firewalls) firewall.forget();
    else if (fault === "close") for (const firewall of this.#firewalls) firewall.close();
    else this.#outage = Promise.all(this.#firewalls.map((one) => one.outage(Number(Object(fault).refuse_ms))));
  }

  async #setProxy(): Promise<void> {
    const { driver } = this.#setting;
    const cleared = { grpc_proxy: "", https_proxy: "", no_grpc_proxy: "", no_proxy: "" };
    this.#t.teardown(() => driver.run("environment", {}));
    await driver.run("environment", { ...cleared, http_proxy: `http://${await deadAddress()}` });
  }

  async #kill(role: string): Promise<void> {
    const { cluster } = this.#setting;
    if (role !== "leader") throw new Error(`there is no ${role} to kill`);
    const leader = await leaderOf(cluster);
    await cluster.kill(leader);
    this.#t.teardown(() => cluster.restart(leader));
  }

  /** Recursively fills in `${name}` placeholders, and turns "/…/" strings into regular expressions. */
  #expand(value: unknown): unknown {
    if (Array.isArray(value)) return value.map((item) => this.#expand(item));
    if (typeof value === "object" && value !== null) {
      return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, this.#expand(inner)]));
    }
    if (typeof value !== "string") return value;
    const pattern = /^\/(.+)\/$/s.exec(value)?.[1];
    if (pattern !== undefined) return new RegExp(pattern);
    return value.replace(/\$\{(\w+)\}/g, (_, name: string) => this.#texts.get(name) ?? `no ${name} yet`);
  }

  async #clientOptions({ at = ["nodes"], api_key = "client", tls, ...others }: Fields): Promise<Fields> {
    if (this.#clientProxies.length > 0) await this.#setting.driver.run("close", {});
    const first = this.#proxies.length;
    const addresses: string[] = [];
    for (const place of at as readonly string[]) addresses.push(...(await this.#addressesOf(place)));
    this.#clientProxies = this.#proxies.slice(first);
    const { cert, key } = this.#setting.certificate;
    const ours: Fields = { ca: cert, cert, key };
    const files = Object.fromEntries(
      Object.entries(tls ?? {}).map(([name, whose]) => [name, whose === "ours" ? ours[name] : whose]),
    );
    const security = tls === undefined ? {} : { tls: files };
    return { addresses, api_key: apiKeys[String(api_key)] ?? api_key, ...security, ...others };
  }

  async #addressesOf(place: string): Promise<readonly string[]> {
    const { cluster, certificate, usesRest } = this.#setting;
    const nodes = cluster.ids.map((id) => (usesRest ? new URL(cluster.rest(id)).host : cluster.grpc(id)));
    if (place === "nodes") return nodes;
    if (place === "grpc") return [cluster.grpc(cluster.ids[0] ?? 1)];
    if (place === "rest") return [new URL(cluster.rest(cluster.ids[0] ?? 1)).host];
    if (place === "firewalls") {
      const firewalls = await Promise.all(nodes.map(firewallTo));
      this.#firewalls.push(...firewalls);
      return firewalls.map(({ address }) => address);
    }
    if (place.includes(":")) return [place];
    if (place === "nobody") return [await deadAddress()];
    if (place === "no-leader") {
      const node = await scriptedNode(["refuse"]);
      this.#t.teardown(() => node.stop());
      return [node.address];
    }
    const options = proxyOptions(certificate)[place];
    if (options === undefined) throw new Error(`unknown client target: ${place}`);
    const proxy = await (usesRest ? faultyRestProxyTo : faultyProxyTo)(nodes[0] ?? "", options);
    this.#proxies.push(proxy);
    return [proxy.address];
  }
}

function proxyOptions(tls: Certificate): Readonly<Record<string, ProxyOptions>> {
  return {
    "loses-first": { faults: ["lose"] },
    "loses-all": { always: "lose" },
    "cuts-first": { faults: ["cut"] },
    "refuses-first": { faults: ["refuse"] },
    hangs: { always: "hang" },
    gathers: { gathers: DRAWS_GATHERED },
    "loses-streams": { gathers: DRAWS_GATHERED, streams: "lose" },
    "hangs-streams": { gathers: DRAWS_GATHERED, streams: "hang" },
    "knows-no-streams": { gathers: DRAWS_GATHERED, streams: "unknown" },
    stalls: { gathers: DRAWS_IN_FLIGHT_MIN + 1 },
    tls: { tls },
    "mutual-tls": { tls, mutual: true },
  };
}
