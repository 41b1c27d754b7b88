import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { SHOP_PAGES } from "../../shop/console/pages.js";
import type { Cluster } from "../api-calls/responses.js";
import { accessOf } from "./access.js";
import { CallFailure, type Connection, isAboutAddress } from "./api/connection.js";
import { ClusterPage, useClusterEvents } from "./cluster/cluster-page.js";
import { conditionOf, isOutage } from "./cluster/condition.js";
import { Health, OutageNotice } from "./cluster/health.js";
import { Empty } from "./components/feedback.js";
import { KeyDialog } from "./components/key-dialog.js";
import { DashboardOnDemand } from "./dashboard/on-demand.js";
import { forgetComparisons } from "./import/comparisons.js";
import { MonthEndOnDemand } from "./month-end/on-demand.js";
import { NumbersPage } from "./numbers/numbers-page.js";
import type { Page } from "./page.js";
import { type Address, linkTo, useAddress } from "./router.js";
import { ReportPage } from "./sequences/reports/report-page.js";
import { SequencePage } from "./sequences/sequence-page.js";
import { SequencesPage } from "./sequences/sequences-page.js";
import { type Shared, SharedContext, useLoaded, useShared } from "./state.js";
import { TenantSwitcher, useTenant } from "./tenants/switcher.js";
import { EarlierWrites } from "./writes/earlier-writes.js";

const CLUSTER_EVERY_MS = 1000;
const TOAST_MS = 6000;

const PAGES: readonly Page[] = [
  {
    name: "sequences",
    title: "Sequences",
    view: ({ path: [, prefix, period], query }) => {
      if (prefix === undefined) return <SequencesPage query={query} />;
      return period === undefined ? (
        <SequencePage key={prefix} prefix={prefix} />
      ) : (
        <ReportPage prefix={prefix} period={period} query={query} />
      );
    },
  },
  { name: "numbers", title: "Numbers", view: ({ query }) => <NumbersPage query={query} /> },
  { name: "month-end", title: "Month-end", view: ({ query }) => <MonthEndOnDemand query={query} /> },
  ...SHOP_PAGES,
  {
    name: "dashboard",
    aliases: ["live", "demos"],
    title: "Dashboard",
    view: (address) => <DashboardOnDemand {...address} />,
  },
  { name: "cluster", title: "Cluster", isOffered: ({ isTenantKey }) => !isTenantKey, view: () => <ClusterPage /> },
];

function pageAt({ path: [first = "sequences"] }: Address): Page | undefined {
  return PAGES.find(({ name, aliases }) => name === first || aliases?.includes(first));
}

function CurrentPage({ address }: { readonly address: Address }) {
  const shared = useShared();
  const page = pageAt(address);
  if (page?.isOffered?.(shared) === false) return <Empty>This page isn't available for this key or tenant.</Empty>;
  return (
    <>
      <EarlierWrites />
      {shared.isSuspended && <p class="failure no-print">{shared.tenant} is suspended, so it gets no new numbers.</p>}
      {page?.view(address) ?? <SequencesPage query={address.query} />}
    </>
  );
}

interface KeyQuestion {
  readonly reason: string;
  readonly answer: (key: string | undefined) => void;
}

/** Prompts for a key when a call needs one, and retries the call. */
function useKeys(connection: Connection) {
  const [question, setQuestion] = useState<KeyQuestion>();
  const withKey = useCallback(
    async <Value,>(action: () => Promise<Value>): Promise<Value> => {
      for (;;) {
        try {
          return await action();
        } catch (error) {
          if (!(error instanceof CallFailure) || !error.needsKey) throw error;
          const reason = signInReason(error, connection);
          const key = await new Promise<string | undefined>((answer) => setQuestion({ reason, answer }));
          setQuestion(undefined);
          if (key === undefined) throw error;
          connection.setKey(key);
        }
      }
    },
    [connection],
  );
  return { question, withKey };
}

/** The text for the sign-in dialog. The API's message for a missing key names an HTTP header, so it is replaced. */
function signInReason(failure: CallFailure, connection: Connection): string {
  const lacksKey = failure.status === 401 && !connection.hasKey && !isAboutAddress(failure.message);
  return lacksKey ? "Sign in to do this." : failure.message;
}

function useToast() {
  const [toast, setToast] = useState<{ readonly text: string; readonly kind: string }>();
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  const showToast = useCallback((text: string, kind: "good" | "bad" = "good") => {
    clearTimeout(timer.current);
    setToast({ text, kind });
    timer.current = setTimeout(() => setToast(undefined), TOAST_MS);
  }, []);
  return { toast, showToast };
}

function useCluster(connection: Connection) {
  const load = async (signal: AbortSignal) => ({ cluster: await connection.readCluster(signal), heardAt: new Date() });
  const { value, error } = useLoaded(load, "cluster", CLUSTER_EVERY_MS);
  return { cluster: value?.cluster, heardAt: value?.heardAt, error, condition: conditionOf(value?.cluster, error) };
}

export function App({ connection }: { readonly connection: Connection }) {
  const address = useAddress();
  const { question, withKey } = useKeys(connection);
  const { toast, showToast } = useToast();
  const [pageRound, setPageRound] = useState(0);
  const { cluster, heardAt, error, condition } = useCluster(connection);
  const clusterEvents = useClusterEvents(cluster);
  const access = accessOf(cluster, address.tenant);
  // `listed` is the chosen tenant, or else the first one. If there is any, the header shows the tenant switcher.
  const { value: listed } = useTenant(connection, access.tenant, cluster?.caller.principal);
  const isSuspended = listed?.tenant === access.tenant && listed.suspended;
  const { name: current = "", title } = pageAt(address) ?? {};
  const [, item] = address.path;
  useEffect(() => {
    document.title = [item ?? access.tenant, title, "Folio"].filter(Boolean).join(" · ");
  }, [title, item, access.tenant]);
  // Render no page until the first cluster request has finished: its response has the API key's permissions, which
  // decide what a page loads and offers.
  const isKnown = cluster !== undefined || error !== undefined;
  const served = PAGES.filter(
    ({ isServed, isOffered }) =>
      (isServed === undefined || (cluster !== undefined && isServed(cluster))) &&
      (isOffered === undefined || (isKnown && isOffered(access))),
  );
  const shared: Shared = {
    ...access,
    connection,
    cluster,
    condition,
    clusterEvents,
    pages: served,
    isSuspended,
    reloadPage: () => setPageRound((before) => before + 1),
    withKey,
    showToast,
  };
  // Keep the current link in view. On a phone the navigation is wider than the screen, and grows once the served pages
  // are known.
  useEffect(() => {
    const link = document.querySelector<HTMLElement>("header [aria-current]");
    // scrollIntoView would move the whole page, too.
    link?.parentElement?.scrollTo({ left: link.offsetLeft - (link.parentElement.clientWidth - link.clientWidth) / 2 });
  }, [current, served.length]);
  return (
    <SharedContext.Provider value={shared}>
      <button type="button" class="skip no-print" onClick={() => document.querySelector("main")?.focus()}>
        Skip to the content
      </button>
      <header>
        <div>
          <a class="brand" href={linkTo(["sequences"])}>
            Folio
          </a>
          {(access.tenant !== "" || listed !== undefined) && (
            <TenantSwitcher page={["numbers", "month-end", "dashboard"].includes(current) ? current : "sequences"} />
          )}
          <nav aria-label="Pages">
            {served.map(({ name, title }) => (
              <a key={name} href={linkTo([name])} aria-current={name === current ? "page" : undefined}>
                {title}
              </a>
            ))}
          </nav>
          <div class="session">
            <Health error={error} />
            <SignedIn error={error} />
          </div>
        </div>
      </header>
      <OutageNotice heardAt={heardAt} />
      <main tabIndex={-1} class={isOutage(condition) ? "stale" : undefined}>
        {isKnown && <CurrentPage key={`${access.tenant} ${pageRound}`} address={address} />}
      </main>
      <div class={`toast ${toast?.kind ?? ""}`} role="status" hidden={toast === undefined}>
        {toast?.text}
      </div>
      {question !== undefined && (
        <KeyDialog reason={question.reason} onKey={question.answer} onClose={() => question.answer(undefined)} />
      )}
    </SharedContext.Provider>
  );
}

/** Shows who is signed in, according to the cluster. */
function SignedIn({ error }: { readonly error: Error | undefined }) {
  const { connection, cluster } = useShared();
  if (!connection.hasKey) return null;
  const signOut = (): void => {
    connection.setKey("");
    forgetComparisons();
    // Reload, so that nothing that was read with the key stays on the page.
    location.reload();
  };
  // `cluster` is then the last status from before the key expired or was revoked.
  const isRejected = error instanceof CallFailure && error.status === 401;
  const text = isRejected ? "Unknown key" : callerText(cluster?.caller);
  return (
    <p class="signed-in">
      <span title={text}>{text}</span>
      <button type="button" class="quiet" onClick={signOut}>
        Sign out
      </button>
    </p>
  );
}

/** A principal such as "key:1a2b" stands for an API key that has no name. */
function callerText(caller: Cluster["caller"] | undefined): string {
  if (caller === undefined) return "";
  if (caller.principal === "anonymous") return "Unknown key";
  if (!caller.principal.startsWith("key:")) return `Signed in as ${caller.principal}`;
  return caller.is_administrator ? "Signed in as administrator" : "Signed in with an unnamed key";
}
