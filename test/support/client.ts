import type { Test } from "tap";
import { FolioClient, FolioError, type FolioErrorCode } from "../../src/client/index.js";

/** A client that is closed after the test. */
export function openClient(t: Test, options: ConstructorParameters<typeof FolioClient>[0]): FolioClient {
  const client = new FolioClient(options);
  t.teardown(() => client.close());
  return client;
}

/** The error of a call that must fail, with this code if one is given. */
export async function failureOf(t: Test, call: Promise<unknown>, code?: FolioErrorCode): Promise<FolioError> {
  const [outcome] = await Promise.allSettled([call]);
  if (outcome.status === "fulfilled" || !(outcome.reason instanceof FolioError)) throw new Error("no FolioError");
  if (code !== undefined) t.equal(outcome.reason.code, code, outcome.reason.message);
  return outcome.reason;
}
