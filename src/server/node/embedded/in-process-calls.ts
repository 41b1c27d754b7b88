import { invalid } from "../../../client/arguments.js";
import { FolioCalls } from "../../../client/folio-calls.js";
import { isRole, ROLES, type Role } from "../../api/auth/roles.js";

// The package publishes this class's type declarations, and those of everything that this file imports. It is separate
// from in-process-transport.ts so that the transport's internal types aren't published too.

/**
 * The calls of an embedded node or TestFolio. They draw as a drawer, so a soft close stops them, and make every other
 * call as an administrator.
 */
export class InProcessCalls extends FolioCalls {
  /** Returns a client that calls this node in another role, such as "administrator". Closing it does nothing. */
  withRole(role: Role): FolioCalls {
    if (!isRole(role)) throw invalid("role", `must be one of ${ROLES.join(", ")}`);
    return new FolioCalls({
      run: (rpc, request, call) => this.caller.run(rpc, request, { ...call, role }),
      // Every role may read streams.
      open: (...stream) => this.caller.open(...stream),
      close: () => undefined,
    });
  }
}
