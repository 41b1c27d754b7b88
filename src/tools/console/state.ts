import { createContext } from "preact";
import { useCallback, useContext, useEffect, useRef, useState } from "preact/hooks";
import { asError } from "../../lib/thrown.js";
import type { Cluster } from "../api-calls/responses.js";
import { readToday, type Today } from "../api-calls/today.js";
import type { Access } from "./access.js";
import type { Connection, Download } from "./api/connection.js";
import { type Condition, isOutage } from "./cluster/condition.js";
import { count } from "./format.js";
import type { Page } from "./page.js";
import { useReadAgain } from "./read-again.js";
import { isOutcomeUnknown } from "./writes/write-state.js";

export interface ClusterEvent {
  readonly key: number;
  readonly at: string;
  readonly text: string;
}

/** The context that all pages share. */
export interface Shared extends Access {
  readonly connection: Connection;
  /** The last status that a node gave. It is outdated if `condition` is "unreachable" or "unknown". */
  readonly cluster: Cluster | undefined;
  readonly condition: Condition;
  /** What happened to the nodes since the console was opened, newest first. */
  readonly clusterEvents: readonly ClusterEvent[];
  /** The pages in the navigation. */
  readonly pages: readonly Page[];
  /** The chosen tenant is suspended. */
  readonly isSuspended: boolean;
  /** Discards everything that the page shows, and loads it again. */
  readonly reloadPage: () => void;
  /** Runs an action. If it is rejected for lack of a key, prompts for one and retries. */
  readonly withKey: <Value>(action: () => Promise<Value>) => Promise<Value>;
  readonly showToast: (text: string, kind?: "good" | "bad") => void;
}

export const SharedContext = createContext<Shared | undefined>(undefined);

export function useShared(): Shared {
  const shared = useContext(SharedContext);
  if (shared === undefined) throw new Error("useShared() was called outside the console's context provider");
  return shared;
}

/**
 * Returns a function that runs an action without a form, and shows its failure as a toast. After an unknown outcome it
 * reloads the page, so that the button is only offered again if it still applies.
 */
export function useAttempt(): (action: () => Promise<void>) => Promise<void> {
  const { withKey, showToast, reloadPage } = useShared();
  return (action) =>
    withKey(action).catch((failure: Error) => {
      if (!isOutcomeUnknown(failure)) return showToast(failure.message, "bad");
      showToast(`This may have gone through, so the page was reloaded: ${failure.message}`, "bad");
      reloadPage();
    });
}

/** Returns a function that downloads a file, and a text that says how far it has got while it runs. */
export function useDownload() {
  const { connection } = useShared();
  const [progress, setProgress] = useState<string>();
  const counted = connection.downloader((bytes) => setProgress(`Downloading: ${count(Math.ceil(bytes / 1000))} kB`));
  const download: Download = (name, request) => {
    setProgress("Preparing the file");
    return counted(name, request).finally(() => setProgress(undefined));
  };
  return { download, progress };
}

export interface Loaded<Value> {
  /** The last successful result, kept while later attempts fail. */
  readonly value: Value | undefined;
  readonly error: Error | undefined;
  readonly reload: () => void;
}

export interface Reloadable<Value> extends Loaded<Value> {
  readonly isReloading: boolean;
  /** Reads the data for an action that rests on it. It resolves once the page shows the result, and rejects on failure. */
  readonly readNow: () => Promise<Value>;
}

/**
 * Loads data, and again after each `readAgain`. It polls while the page is visible, one call at a time. A load that an
 * outage has held up is repeated when the cluster is back.
 * @param load `isPoll` says that only the interval has passed, so a costly read may return its last result
 * @param subject identifies the data; changing it discards the old value
 * @param every the polling interval in ms. "once" ignores `readAgain` unless the load has failed, for a preview that
 * must stay as it was approved
 */
export function useLoaded<Value>(
  load: (signal: AbortSignal, isPoll: boolean) => Promise<Value>,
  subject: string,
  every?: number | "once",
): Reloadable<Value> {
  const everyMs = every === "once" ? undefined : every;
  const [state, setState] = useState<{ subject: string; round: number; value?: Value; error?: Error }>({
    subject,
    round: 0,
  });
  // `reload` increments this, which runs the effect again.
  const [round, setRound] = useState(0);
  const latest = useRef(load);
  latest.current = load;
  const running = useRef<AbortController>(undefined);

  useEffect(() => {
    const controller = new AbortController();
    if (everyMs === undefined) running.current = controller;
    const { signal } = controller;
    const loadOnce = async (isPoll: boolean): Promise<void> => {
      if (document.hidden && everyMs !== undefined) return;
      try {
        const value = await latest.current(signal, isPoll);
        if (!signal.aborted) setState({ subject, round, value });
      } catch (failure) {
        const error = asError(failure);
        if (!signal.aborted)
          setState((before) => ({ ...(before.subject === subject ? before : { subject }), round, error }));
      }
    };
    void repeat(loadOnce, everyMs, signal);
    return () => controller.abort();
  }, [subject, everyMs, round]);

  const reload = useCallback(() => setRound((before) => before + 1), []);
  const isCurrent = state.subject === subject;
  const isLoaded = isCurrent && state.round === round && state.value !== undefined && state.error === undefined;
  useAfterOutage(() => isLoaded || reload());
  const hasResult = isCurrent && ("value" in state || "error" in state);
  useReloadAfterResult(subject, hasResult, () => (every === "once" && isLoaded) || reload());
  const shown = useRef({ subject, round });
  shown.current = { subject, round };
  const readNow = async (): Promise<Value> => {
    const value = await latest.current(new AbortController().signal, false);
    if (shown.current.subject !== subject) throw new Error("Nothing was done, because the page has changed.");
    // A reload that is under way must not replace what the action rests on.
    running.current?.abort();
    setState({ ...shown.current, value });
    // Preact renders in a microtask, which runs before this timer.
    await new Promise((resolve) => setTimeout(resolve));
    return value;
  };
  return {
    value: isCurrent ? state.value : undefined,
    error: isCurrent ? state.error : undefined,
    reload,
    readNow,
    isReloading: state.round !== round,
  };
}

/** Reloads for each `readAgain`, but lets a first load finish. It may take minutes, which the user spends in other tabs. */
function useReloadAfterResult(subject: string, hasResult: boolean, reload: () => unknown): void {
  const isDue = useRef(false);
  const reloadIfDue = (): void => {
    if (!isDue.current || !hasResult) return;
    isDue.current = false;
    reload();
  };
  useReadAgain(() => {
    isDue.current = true;
    reloadIfDue();
  });
  // A new subject's first load starts now, so it has every earlier change.
  useEffect(() => {
    isDue.current = false;
  }, [subject]);
  useEffect(reloadIfDue, [hasResult]);
}

function useAfterOutage(action: () => unknown): void {
  // The app polls the cluster itself, outside the context that it provides.
  const isDown = isOutage(useContext(SharedContext)?.condition ?? "connecting");
  const wasDown = useRef(isDown);
  useEffect(() => {
    if (wasDown.current && !isDown) action();
    wasDown.current = isDown;
  }, [isDown]);
}

/** Loads the cluster's time, and its day in the sequence's zone or else the cluster's. The browser's may differ. */
export function useToday(prefix?: string): Loaded<Today> {
  const { connection } = useShared();
  return useLoaded((signal) => readToday(connection.until(signal), prefix), prefix ?? "");
}

async function repeat(action: (isPoll: boolean) => Promise<void>, everyMs: number | undefined, signal: AbortSignal) {
  await action(false);
  while (everyMs !== undefined) {
    await new Promise((resolve) => setTimeout(resolve, everyMs));
    if (signal.aborted) return;
    await action(true);
  }
}

/** Debounces a value, such as the text of a search field. */
export function useDebounced<Value>(value: Value, afterMs = 250): Value {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(() => value), afterMs);
    return () => clearTimeout(timer);
  }, [value, afterMs]);
  return settled;
}
