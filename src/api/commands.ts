import type { Command } from "../sequence/command.js";
import type { PlainlyGiven } from "./calls.js";
import { CONFIGURE } from "./commands/configure.js";
import { CONFIRM } from "./commands/confirm.js";
import { DRAW } from "./commands/draw.js";
import { RELEASE } from "./commands/release.js";
import { RESET } from "./commands/reset.js";
import { VOID } from "./commands/void.js";
import type { CommandPort, EdgeCommand } from "./edge-command.js";
import type { RpcNamed } from "./wire/rpc.js";

/** Commands that only the node itself proposes. */
type Internal = "seedSettings" | "noteMember";

/** Commands with code of their own at the edges: one of the domain without a line here or in calls.ts does not compile. */
const COMMANDS = {
  draw: DRAW,
  reset: RESET,
  configure: CONFIGURE,
  confirm: CONFIRM,
  release: RELEASE,
  void: VOID,
} satisfies { readonly [Name in Exclude<Command["kind"], Internal | PlainlyGiven>]: EdgeCommand<never> };

export const EDGE_COMMANDS: readonly EdgeCommand<never>[] = Object.values(COMMANDS);

type NameOf<One> = One extends EdgeCommand<infer Name> ? Name : never;
type CommandRpcs = { readonly [Name in NameOf<(typeof COMMANDS)[keyof typeof COMMANDS]>]: RpcNamed<Name> };

export function commandRpcs(port: CommandPort): CommandRpcs {
  return Object.assign({}, ...EDGE_COMMANDS.map((command) => command.rpcs(port))) as CommandRpcs;
}
