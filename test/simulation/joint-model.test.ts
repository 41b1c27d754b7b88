import t from "tap";
import { NEWEST_LEVEL } from "../../src/raft/state-machine/feature-levels.js";
import type { CommandContext } from "../../src/raft/state-machine/state-machine.js";
import type { StockCommand } from "../../src/shop/domain/inventory/command.js";
import { type Outcome, refused } from "../../src/shop/domain/inventory/outcome.js";
import { JointModel } from "./checkers/models/transaction.js";

// JointModel is the simulator's checker for stock updates. A retry of a sale may carry a newer product version, because
// the client read the product again. For two minutes it gets the first result. After that, it counts as another
// request.

/** `refused("", "")` only supplies empty values for the other fields: an empty code means success. */
const SOLD: Outcome = { ...refused("", ""), quantity: 9, version: 2, documentNumber: "NOTES000001" };
const REJECTED = refused("invalid_idempotency_key", "another version");

/** Whether the checker accepts this outcome for the retry of a sale made at version 1 and time 0. */
function accepts(retry: { readonly version: number; readonly steadyTime: number }, outcome: Outcome): boolean {
  const findings: string[] = [];
  const model = new JointModel(
    () => undefined,
    (checker) => findings.push(checker),
  );
  for (const [index, { version, steadyTime }] of [{ version: 1, steadyTime: 0 }, retry].entries()) {
    const changes = [{ productId: "SKU-1", delta: -1, version, idempotencyKey: "key" }];
    const command: StockCommand = {
      author: undefined,
      body: { $case: "update", value: { changes, keyRetentionMs: 2000 } },
    };
    const context = { index, ordinal: 1, level: NEWEST_LEVEL, steadyTime } as CommandContext;
    model.applied(1, command, context, [index === 0 ? SOLD : outcome]);
  }
  return !findings.includes("one key, one result");
}

t.test(
  "a reused idempotency key with a different version is rejected only after two minutes (seed 857512)",
  async (t) => {
    const accepted = (version: number, steadyTime: number) =>
      [SOLD, REJECTED].filter((outcome) => accepts({ version, steadyTime }, outcome));
    t.same(accepted(2, 119_999), [SOLD]);
    t.same(accepted(2, 120_000), [REJECTED]);
    t.same(accepted(1, 120_000), [SOLD]);
  },
);
