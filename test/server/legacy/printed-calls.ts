import { credentials, Metadata } from "@grpc/grpc-js";
import type { Test } from "tap";
import * as second from "../../../src/generated/sequential_id/sequential_id.js";
import { fetch } from "../../cluster/harness/wait.js";
import { openClient } from "../../support/client.js";

// The calls that the documents of the two older numbering services print. They rely on sequences that those services
// had from their start, so they only work if the samples define them.

interface Target {
  /** A node of a new cluster with the sample sequences. */
  readonly origin: string;
  readonly grpc: string;
  /** An administrator's key. */
  readonly key: string;
}

/** Returns a function that makes a call below /api/v1, a POST if it has a body, and fails unless that succeeds. */
export function callerOf({ origin, key }: Pick<Target, "origin" | "key">) {
  return async (path: string, body?: object) => {
    const request = body && { method: "POST", body: JSON.stringify(body) };
    const headers = { "x-api-key": key, "content-type": "application/json" };
    const response = await fetch(`${origin}/api/v1/${path}`, { headers, ...request });
    if (!response.ok) throw new Error(`${path} answered ${response.status}: ${await response.text()}`);
    return Object(await response.json());
  };
}

export async function makesPrintedCalls(t: Test, target: Target): Promise<void> {
  await callsCounters(t, target);
  await callsCounterRpcs(t, target);
  await callsSites(t, target);
}

/** SG may be in use already. */
const NUMBERS = { SG: /^SG\d{6}$/, INV: /^INV\d{4}-0001$/, PO: /^PO00000001$/, SO: /^SO000001$/, QUO: /^QUO000001$/ };

async function callsCounters(t: Test, target: Target): Promise<void> {
  const call = callerOf(target);
  for (const [prefix, number] of Object.entries(NUMBERS)) {
    t.has(await call(`config/${prefix}`), { prefix });
    const { full_number, counter } = await call(`next/${prefix}?client_id=erp&generated_by=maria`);
    t.match(full_number, number);
    t.has(await call(`status/${prefix}`), { current_counter: counter, next_counter: counter + 1 });
  }
  t.has(await call("next", { prefix: "SO" }), { full_number: "SO000002" });
  t.has(await call("batch", { prefix: "SO", count: 3 }), { count: 3 });
  t.has(await call("reset/SO", { set_to: 1000, reason: "migration", admin_user: "maria" }), { old_value: 5 });
  t.has(await call("reset", { prefix: "SO", new_value: 2000, reason: "migration" }), { old_value: 1000 });
  await call("config/NEW", { padding_length: 8, admin_user: "maria", create_if_not_exists: true });
  t.has(await call("next/NEW"), { full_number: "NEW00000001" });
}

async function callsCounterRpcs(t: Test, { grpc, key }: Target): Promise<void> {
  t.has(await openClient(t, { addresses: [grpc], apiKey: key }).next("SO"), { fullNumber: "SO002001" });
  const client = new second.SequentialIDServiceClient(grpc, credentials.createInsecure());
  t.teardown(() => client.close());
  const metadata = new Metadata();
  metadata.set("x-api-key", key);
  const drawn = await new Promise((resolve, reject) => {
    const request = second.GetNextRequest.fromPartial({ prefix: "SO", clientId: "erp" });
    client.getNext(request, metadata, (error, response) => (error ? reject(error) : resolve(response)));
  });
  t.has(drawn, { fullNumber: "SO002002" });
}

async function callsSites(t: Test, target: Target): Promise<void> {
  const call = callerOf(target);
  const site = { siteId: "site-1", partitionId: "partition-a" };
  const query = "siteId=site-1&partitionId=partition-a&invoiceType=on-cycle";
  t.has(await call(`sequence/next?${query}`), { sequenceNumbers: [1] });
  t.has(await call("sequence/next", { ...site, invoiceType: "off-cycle", count: 2 }), { sequenceNumbers: [2, 3] });
  t.has(await call("sequence/release", { ...site, sequenceNumber: 2, reason: "suppressed-bill" }), { success: true });
  t.has(await call("sequence/stats"), { currentCounter: 3, availableGaps: 1 });
  t.has(await call(`sequence/next?${query}`), { sequenceNumbers: [2], gapFilled: true }, "a released number is reused");
}
