// Finds out, without a draw, whether a prefix has a sequence to draw from.

import { localName, withTenant } from "../../sequence/public/names.js";
import type { Api } from "../api-calls/calls.js";
import { errorCause, unless } from "../api-calls/errors.js";
import { isRejection } from "./rejections.js";

export interface Existence {
  /** It has a definition, or its first draw copies the shared one. */
  readonly exists: boolean;
  /** Why Folio would reject every draw. */
  readonly refusal: string | null;
}

export async function checkExistence(folio: Api, prefix: string): Promise<Existence> {
  const own = await unless(["NOT_FOUND"], folio.call("getSequence", { prefix }));
  if (own !== undefined) {
    const refusal = own.tenant_required ? `each row needs a tenant, as in ${withTenant("acme", prefix)}` : null;
    return { exists: true, refusal };
  }
  // A key for tenants may not be allowed to read the shared definition, but its preview uses it as a draw would.
  const rejection = await rejectionOf(folio.call("previewNumbers", { prefix, count: 1 }));
  if (rejection?.code !== "NOT_FOUND") return { exists: true, refusal: null };
  // The node only gives this cause if a draw wouldn't create the sequence.
  if (errorCause(rejection) === "noSequence") return { exists: false, refusal: rejection.message };
  // Even with AUTO_CREATE, a draw creates no sequence that has the name of a shared one.
  const shared = await rejectionOf(folio.call("getSequence", { prefix: localName(prefix) }));
  return { exists: false, refusal: shared?.code === "NOT_FOUND" ? null : rejection.message };
}

async function rejectionOf(call: Promise<unknown>) {
  try {
    await call;
    return undefined;
  } catch (error) {
    if (!isRejection(error)) throw error;
    return error;
  }
}
