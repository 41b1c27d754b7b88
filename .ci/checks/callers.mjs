import { runTests } from "./outcome.mjs";

export const name = "callers";
export const about = "programs written against the last release find every call, field, option and type that they use";

export function run() {
  return runTests("test/released/released.test.ts", 30);
}
