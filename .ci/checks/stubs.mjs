import { staleStubs } from "../../clients/generate.mjs";
import { CheckFailure } from "./outcome.mjs";

export const name = "stubs";
export const about = "the Python and Go stubs are up to date with proto/";

export function run() {
  const fault = staleStubs();
  if (fault !== "") throw new CheckFailure(`${fault}.\nRun \`node clients/generate.mjs\` and commit clients/.`);
  return "two languages";
}
