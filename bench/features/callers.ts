import { fileURLToPath } from "node:url";
import { errorText } from "../../src/lib/thrown.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { builtProgram } from "../chaos/systems/local-folio.js";
import { buildGoProgram } from "../drivers/go-load.js";
import { leaderOf } from "../lib/measured-cluster.js";
import { pythonWithGrpc } from "../offered/generators.js";
import { type Caller, callsOf, type Target } from "./caller.js";
import { PYTHON_CALLS, programCaller, typescriptCaller } from "./clients.js";
import { commandCaller } from "./commands.js";
import { grpcCaller } from "./grpc.js";
import { REQUESTS } from "./requests.js";
import { restOf } from "./rest.js";
import { fillState } from "./state.js";

/** The clients that run as their own programs. Each is undefined if this machine can't run it. */
export interface ClientPrograms {
  readonly python: string | undefined;
  readonly go: string | undefined;
}

export async function findClientPrograms(say: (text: string) => void): Promise<ClientPrograms> {
  const python = pythonWithGrpc();
  if (python === undefined) say("the Python client is left out: it needs Python with grpcio and protobuf");
  const go = await buildGoProgram("calls").catch((error: unknown) => {
    say(`the Go client is left out, because it can't be built: ${errorText(error)}`);
    return undefined;
  });
  return { python, go };
}

interface Setup extends ClientPrograms {
  readonly apiKey: string;
  /** An empty folder for the commands' files. */
  readonly folder: string;
  readonly size: number;
  /** Another build, whose command line is used. */
  readonly checkout?: string | undefined;
}

/** Fills an empty cluster, and connects every caller to its leader. */
export async function openCallers(cluster: LocalCluster, setup: Setup): Promise<Caller[]> {
  const { apiKey, folder, size, checkout, python, go } = setup;
  const leader = await leaderOf(cluster);
  const origin = cluster.rest(leader);
  const rest = await restOf(origin, apiKey);
  const state = await fillState(rest, folder, size);
  const program = checkout === undefined ? fileURLToPath(import.meta.resolve("#folio")) : builtProgram(checkout);
  const target: Target = { state, origin, address: cluster.grpc(leader), apiKey, program };
  const commands = await commandCaller(target);
  return [
    { name: "rest", ...callsOf(state, REQUESTS, rest) },
    grpcCaller(target),
    typescriptCaller(target),
    ...(python === undefined ? [] : [programCaller("python", [python, "-B", PYTHON_CALLS], target)]),
    ...(go === undefined ? [] : [programCaller("go", [go], target)]),
    commands,
  ];
}
