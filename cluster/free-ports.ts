import { randomInt } from "node:crypto";
import { listen, type NodePorts, whyPortIsTaken } from "../src/tools/cli/launcher/ports.js";

/**
 * Below the ephemeral ports (from 32 768 on Linux, 49 152 elsewhere), which an outgoing connection could take while a
 * node is down.
 */
const lowest = 10_240;
const highest = 32_767;
/**
 * Ports are claimed in blocks of this size. A process listens on a block's first port until it exits, as a lock that
 * keeps other processes out of the block.
 */
const blockSize = 32;
const attemptsMax = 1000;

let next = 0;
let end = 0;

/** Unused ports for each node 1 to `nodes`: for tests and benchmarks, several of which may run at once. */
export async function freePorts(nodes: number, host: string): Promise<(id: number) => NodePorts> {
  const ports: number[] = [];
  while (ports.length < nodes * 3) ports.push(await freePort(host));
  return (id) => {
    const [rest, grpc, peer] = ports.slice((id - 1) * 3, id * 3);
    if (rest === undefined || grpc === undefined || peer === undefined) throw new Error(`there is no node ${id}`);
    return { rest, grpc, peer };
  };
}

async function freePort(host: string): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    while (next >= end) await claimBlock(host);
    const port = next++;
    if ((await whyPortIsTaken(port, host)) === undefined) return port;
  }
  throw new Error(`no port between ${lowest} and ${highest} is free on ${host}`);
}

/** Keeps other callers of this module away from these ports. @returns whether all of them are free */
export async function reservePorts(ports: readonly number[], host: string): Promise<boolean> {
  for (const first of new Set(ports.map((port) => port - ((port - lowest) % blockSize)))) {
    if (!(await holdBlock(first, host))) return false;
  }
  const reasons = await Promise.all([...new Set(ports)].map((port) => whyPortIsTaken(port, host)));
  return reasons.every((reason) => reason === undefined);
}

async function holdBlock(first: number, host: string): Promise<boolean> {
  const server = await listen(first, host).catch(() => undefined);
  server?.unref();
  return server !== undefined;
}

async function claimBlock(host: string): Promise<void> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const first = lowest + blockSize * randomInt(Math.floor((highest + 1 - lowest) / blockSize));
    if (!(await holdBlock(first, host))) continue;
    next = first + 1;
    end = first + blockSize;
    return;
  }
  throw new Error(`no ports between ${lowest} and ${highest} are free on ${host}`);
}

/** The variables that make a node listen on these ports. */
export function portVariables({ rest, grpc, peer }: NodePorts) {
  return { PORT: String(rest), GRPC_PORT: String(grpc), PEER_PORT: String(peer) };
}
