import type { Command } from "../sequence/command.js";
import type { CommandPort, CustomEndpoint } from "./endpoint/custom-endpoint.js";
import type { RpcNamed } from "./endpoint/rpc.js";
import type { PlainlyGiven } from "./endpoints.js";
import { CONFIRM } from "./numbers/confirm.js";
import { DRAW } from "./numbers/draw.js";
import { RELEASE } from "./numbers/release.js";
import { VOID } from "./numbers/void.js";
import { CONFIGURE } from "./sequences/configure.js";
import { RESET } from "./sequences/reset-rpc.js";

/** Commands that only the node itself proposes. */
type Internal = "seedSettings" | "noteMember";

/** Commands with code of their own at the edges: one of the domain without a line here or in endpoints.ts does not compile. */
const COMMANDS = {
  draw: DRAW,
  reset: RESET,
  configure: CONFIGURE,
  confirm: CONFIRM,
  release: RELEASE,
  void: VOID,
} satisfies { readonly [Name in Exclude<Command["kind"], Internal | PlainlyGiven>]: CustomEndpoint<never> };

export const CUSTOM_ENDPOINTS: readonly CustomEndpoint<never>[] = Object.values(COMMANDS);

type NameOf<One> = One extends CustomEndpoint<infer Name> ? Name : never;
type CommandRpcs = { readonly [Name in NameOf<(typeof COMMANDS)[keyof typeof COMMANDS]>]: RpcNamed<Name> };

export function commandRpcs(port: CommandPort): CommandRpcs {
  return Object.assign({}, ...CUSTOM_ENDPOINTS.map((command) => command.rpcs(port))) as CommandRpcs;
}
