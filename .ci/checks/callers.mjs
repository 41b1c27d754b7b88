import { runTests } from "./outcome.mjs";

export const name = "callers";
export const about = "every call, field, option and type of the last release still exists";

export function run() {
  return runTests("test/released/released.slow.test.ts", 30);
}
