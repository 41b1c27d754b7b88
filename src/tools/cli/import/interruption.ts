import type { JoinedList, ReadOptions } from "../../lists/read-files.js";
import { exitWithSignal, stopSignals } from "../base/signals.js";

/** Waits for an import, and says what is left to do if a signal ends it. */
export async function explainInterruption<Result>(
  list: JoinedList,
  { documents }: ReadOptions,
  running: Promise<Result>,
): Promise<Result> {
  // If this run ignored a column that might hold document ids, a rerun may ask about it, because callers may have begun
  // to send ids by then. Suggest --no-documents, so that the rerun reads the list in the same way.
  const mayAsk = documents !== false && list.files.every(({ columns }) => columns.document === undefined);
  const option = mayAsk && list.alternatives.document !== undefined ? ", with --no-documents" : "";
  const stop = () => {
    for (const signal of stopSignals) process.off(signal, onSignal);
  };
  const onSignal = (signal: NodeJS.Signals) => {
    stop();
    const lines = [
      `\nThe import was interrupted. To finish it, run the same command again${option}.`,
      "If the list has a mistake, correct it first: the import then says what else to do. folio status shows what is unfinished.",
    ];
    process.stderr.write(`${lines.join("\n")}\n`, () => exitWithSignal(signal));
  };
  for (const signal of stopSignals) process.on(signal, onSignal);
  return running.finally(stop);
}
