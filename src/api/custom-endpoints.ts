import type { CommandPort, CustomEndpoint } from "./endpoint/custom-endpoint.js";
import type { RpcNamed } from "./endpoint/rpc.js";
import { DRAW } from "./numbers/draw.js";
import { CONFIGURE } from "./sequences/configure.js";
import { RESET } from "./sequences/reset-rpc.js";

const COMMANDS = {
  draw: DRAW,
  reset: RESET,
  configure: CONFIGURE,
};

export const CUSTOM_ENDPOINTS: readonly CustomEndpoint<never>[] = Object.values(COMMANDS);

type NameOf<One> = One extends CustomEndpoint<infer Name> ? Name : never;
type CommandRpcs = { readonly [Name in NameOf<(typeof COMMANDS)[keyof typeof COMMANDS]>]: RpcNamed<Name> };

export function commandRpcs(port: CommandPort): CommandRpcs {
  return Object.assign({}, ...CUSTOM_ENDPOINTS.map((command) => command.rpcs(port))) as CommandRpcs;
}
