import type { CommandResult } from "../../sequence/public/requests.js";
import { BufferedCounter } from "../../server/api/observability/buffered-metrics.js";
import type { PluginHost } from "../../server/node/plugins/plugin.js";
import type { OnProposed } from "../backend/parts.js";
import { MOVEMENT_KINDS, type Movement } from "../domain/inventory/history.js";
import type { InventoryMachine } from "../domain/inventory/machine/inventory-machine.js";

/** Callers choose store ids, so further combinations of labels are counted as "other". */
const SERIES_MAX = 500;

/**
 * Counts the numbers and stock changes of the shop's commands, whichever port or task they come from. Every node applies
 * a command, and again after a restart, so only the node that proposed it counts it.
 */
export function measureCommands(
  { metrics, measureNumbers }: Pick<PluginHost, "metrics" | "measureNumbers">,
  inventory: InventoryMachine,
): OnProposed {
  const counter = (name: string, help: string, label: string) =>
    new BufferedCounter(metrics, { name, help, labelNames: [label, "store_id"] }, SERIES_MAX);
  const changes = counter("stock_changes_total", "Entries added to the stock history.", "kind");
  const offline = counter(
    "stock_offline_pieces_total",
    "Pieces that stores sold offline (state sold), and those of them that no stock covered (missing).",
    "state",
  );
  // A series must start at 0, or its first change wouldn't show as an increase.
  for (const kind of MOVEMENT_KINDS) changes.series(kind, "");
  for (const state of ["sold", "missing"]) offline.series(state, "");
  const count = ({ kind, storeId, sold }: Movement) => {
    changes.series(kind, storeId).count++;
    if (sold === undefined) return;
    offline.series("sold", storeId).count += sold.pieces;
    offline.series("missing", storeId).count += sold.missing;
  };
  return (parts, proposed) => {
    // A transaction has a result for each machine that acted.
    const resultOf = (machine: number) =>
      proposed.then((result): unknown => (result instanceof Map ? result.get(machine) : result));
    for (const { machine, numbering } of parts) {
      if (numbering !== undefined) measureNumbers(numbering, resultOf(machine) as Promise<CommandResult | undefined>);
      if (machine !== inventory.id) continue;
      resultOf(machine).then(
        (result) => inventory.movementsOf(result).forEach(count),
        () => undefined,
      );
    }
  };
}
