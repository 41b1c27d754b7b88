import { runTests } from "./outcome.mjs";

export const name = "openapi";
export const about = "/openapi.json follows Redocly's recommended rules and describes every call with an example";

export function run() {
  return runTests("test/server/api/rest/openapi.slow.test.ts", 50);
}
