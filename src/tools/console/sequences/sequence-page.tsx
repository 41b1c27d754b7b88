import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { fileStem, localName } from "../../../sequence/public/names.js";
import { orShared } from "../../api-calls/audit-reader.js";
import { collect, items } from "../../api-calls/pages.js";
import type { Body, Definition, Status } from "../../api-calls/responses.js";
import { DialogButton, Opener } from "../components/dialog-button.js";
import { Empty, Failure, LoadState } from "../components/feedback.js";
import { ChoiceField, Field } from "../components/field.js";
import { type Column, Table } from "../components/table.js";
import { capitalised, count, fieldLabel, instant } from "../format.js";
import { CompareList } from "../import/compare-list.js";
import { ImportList } from "../import/import-list.js";
import { UnfinishedImports } from "../import/unfinished-imports.js";
import { saveAs } from "../page.js";
import { linkTo } from "../router.js";
import { useDownload, useLoaded, useShared } from "../state.js";
import { AddTenant } from "../tenants/tenant-actions.js";
import { NextNumber, type TaskProps } from "./counter/next-number.js";
import { type PeriodCount, Periods, usePeriods } from "./counter/periods.js";
import { AddRange, Ranges } from "./counter/ranges.js";
import { DrawButton, useCanDraw } from "./drawing/draw.js";
import { Reserve } from "./drawing/reserve.js";
import { Snippets } from "./drawing/snippets.js";
import { formatInTokens } from "./form/form-fields.js";
import { describeProfile } from "./form/profile-choice.js";
import { SequenceForm } from "./form/sequence-form.js";
import { Gaps } from "./issued/gaps.js";
import { RecentNumbers } from "./issued/recent-numbers.js";
import { UnconfirmedNumbers } from "./issued/unconfirmed.js";
import { NoNextNumber, RefusalNote } from "./refusal.js";
import { Closings } from "./reports/closings.js";

/** How many series NextNumbers reads, and how many counters it shows. The page says so if there are more. */
const SERIES_MAX = 1000;
const SHOWN_MAX = 50;

interface Counter {
  readonly name: string;
  readonly status: Status;
}

interface NextNumbersProps {
  readonly prefix: string;
  /** The field that the sequence counts by: site, partition or document_type. */
  readonly scope: string;
  /** The total drawn so far. A change reloads the list. */
  readonly drawn: number;
}

/** The next number of each site, or of whatever else has its own counter. */
function NextNumbers({ prefix, scope, drawn }: NextNumbersProps) {
  const { connection } = useShared();
  const read = async (signal: AbortSignal) => {
    // `validateNumbers` is only called because it lists every series. Their scope keys, such as "site=HQ", tell us
    // which sites have a counter.
    const all = items(connection.until(signal), "validateNumbers", { prefix });
    const { entries: series, isComplete } = await collect(all, SERIES_MAX);
    const scopeField = (name: string) => ({ [scope]: name });
    const begin = `${scope}=`;
    const keys = series.map(({ scope_key: key }) => key).filter((key) => key.startsWith(begin));
    const names = [...new Set(keys)].map((key) => key.slice(begin.length)).sort();
    const shown = names.slice(0, SHOWN_MAX).map(async (name) => {
      const status = await connection.call("getStatus", { ...scopeField(name), prefix }, { signal });
      return { name, status };
    });
    return { counters: await Promise.all(shown), more: names.length - shown.length, isComplete };
  };
  // Look for new draws between two reads. If each draw restarted the read, a busy sequence's list would never arrive.
  const last = useRef<{ readonly drawn: number; readonly list: Awaited<ReturnType<typeof read>> }>(undefined);
  const load = async (signal: AbortSignal, isPoll: boolean) => {
    if (!isPoll || last.current?.drawn !== drawn) last.current = { drawn, list: await read(signal) };
    return last.current.list;
  };
  const { value, error } = useLoaded(load, prefix, EVERY_MS);
  const columns: readonly Column<Counter>[] = [
    { title: capitalised(fieldLabel(scope)), cell: ({ name }) => name, sortKey: ({ name }) => name },
    {
      title: "Next number",
      cell: ({ status }) => status.next_full_number ?? <NoNextNumber status={status} />,
      class: "full-number",
    },
  ];
  if (value === undefined) return <LoadState of={{ value, error }} />;
  if (value.counters.length === 0 && value.isComplete)
    return <Empty>No {fieldLabel(scope)} has drawn a number yet.</Empty>;
  return (
    <section class="card">
      <h2>Next number of each {fieldLabel(scope)}</h2>
      <Table
        label={`Next number of each ${fieldLabel(scope)}`}
        rows={value.counters}
        columns={columns}
        keyOf={({ name }) => name}
      />
      {value.isComplete && value.more > 0 && <p class="aside">And {value.more} more.</p>}
      {!value.isComplete && (
        <p class="aside">
          There may be more. <code>folio validate {prefix}</code> lists them all.
        </p>
      )}
    </section>
  );
}

const EVERY_MS = 1500;

/** Shows one sequence's status, with everything that can be done to it. */
export function SequencePage({ prefix }: { readonly prefix: string }) {
  const { connection } = useShared();
  // A tenant's copy of a shared sequence may not exist yet. The node then describes the copy that it would create.
  const request = orShared(prefix);
  const status = useLoaded((signal) => connection.call("getStatus", request, { signal }), prefix, EVERY_MS);
  const load = (signal: AbortSignal) => connection.call("getDefinition", request, { signal });
  const { value: definition, error } = useLoaded(load, prefix);
  const exists = definition !== undefined && definition.version > 0;
  // With tenant_required, only the tenants' copies issue numbers. The shared sequence may still have numbers from
  // before that setting was turned on.
  const isCounted = definition?.tenant_required !== true;
  const hasNumbers = exists && (isCounted || Boolean(status.value?.total_generated));
  const canDraw = useCanDraw()(definition);
  const scope = definition?.scope ?? "global";
  const counted = usePeriods(status.value);
  return (
    <>
      <div class="title with-tasks">
        <hgroup>
          <h1>{prefix}</h1>
          <p class="aside">{definition?.description}</p>
        </hgroup>
        <Buttons prefix={prefix} definition={definition} hasNumbers={hasNumbers} />
      </div>
      <Failure error={error ?? status.error} />
      {definition !== undefined && <Notes definition={definition} />}
      <RefusalNote status={status.value} />
      {status.value !== undefined && (isCounted || hasNumbers) && (
        <StatusFigures status={status.value} definition={definition} periods={counted.periods} />
      )}
      {hasNumbers && <RecentNumbers prefix={prefix} />}
      <UnfinishedImports imports={status.value?.unfinished_imports} />
      {definition !== undefined && <Ranges definition={definition} counter={status.value?.current_counter} />}
      {hasNumbers && <UnconfirmedNumbers prefix={prefix} />}
      {status.value !== undefined && <Periods status={status.value} {...counted} />}
      {hasNumbers && <Closings prefix={prefix} />}
      {hasNumbers && scope !== "global" && (
        <NextNumbers key={scope} prefix={prefix} scope={scope} drawn={status.value?.total_generated ?? 0} />
      )}
      {hasNumbers && <Gaps prefix={prefix} />}
      {canDraw && <Snippets prefix={prefix} scope={scope} />}
    </>
  );
}

interface ButtonsProps {
  readonly prefix: string;
  readonly definition: Definition | undefined;
  readonly hasNumbers: boolean;
}

/** The row of buttons. Setting the next number leaves a gap or repeats numbers, so it comes last and stands out. */
function Buttons({ prefix, definition, hasNumbers }: ButtonsProps) {
  return (
    <div class="buttons">
      {definition !== undefined && <Tasks definition={definition} hasNumbers={hasNumbers} />}
      <a class="button" href={linkTo(["numbers"], { prefix })}>
        Activity
      </a>
      {definition !== undefined && !definition.tenant_required && <NextNumber definition={definition} />}
    </div>
  );
}

/** The everyday buttons of a sequence. One that is only a template for tenants' copies has no counter to act on. */
function Tasks({ definition, hasNumbers }: TaskProps & { readonly hasNumbers: boolean }) {
  const { may } = useShared();
  const { prefix, version, tenant_required: isOnlyShared } = definition;
  const canDraw = useCanDraw()(definition);
  return (
    <>
      {canDraw && <DrawButton definition={definition} />}
      {canDraw && <Opener label="Reserve">{(onClose) => <Reserve {...{ definition, onClose }} />}</Opener>}
      {!isOnlyShared && <ImportList prefix={prefix} />}
      {hasNumbers && <CompareList prefix={prefix} />}
      {version > 0 && <Export prefix={prefix} />}
      {!isOnlyShared && <AddRange definition={definition} />}
      <Opener label="Settings" if={may("operator", "allSites")}>
        {(close) => <SequenceForm definition={definition} onClose={close} />}
      </Opener>
      {definition.per_tenant && <AddTenant />}
    </>
  );
}

/** Notices about the sequence's state. Version 0 means a tenant's copy that doesn't exist yet, or no longer. */
function Notes({ definition }: { readonly definition: Body<"getDefinition"> }) {
  const { prefix, version, is_active: isActive, per_tenant: isShared, tenant_required: isRequired } = definition;
  return (
    <>
      {definition.profile && <p class="aside">Profile {describeProfile(definition.profile)}</p>}
      {!isActive && <p class="failure">This sequence is deactivated, so no numbers can be drawn.</p>}
      {version === 0 && (
        <p class="locked">
          This copy of {localName(prefix)} {definition.was_deleted ? "was deleted" : "is unused"}. Import old numbers
          before its first draw.
        </p>
      )}
      {isShared && (
        <p class="locked">
          Each tenant gets its own copy of {prefix}. Later changes only reach new tenants.
          {isRequired && " Only tenants that have been added can draw."}
        </p>
      )}
    </>
  );
}

interface FiguresProps {
  readonly status: Status;
  readonly definition: Definition | undefined;
  readonly periods: readonly PeriodCount[] | undefined;
}

/** The current period's count. Until that is known, the label says that the count covers all periods. */
function issuedFigure({ status: { period, total_generated: total }, definition, periods }: FiguresProps) {
  const redraws = definition?.gap_policy === "reuse" ? ", counting redraws" : "";
  if (period === "") return [`Issued${redraws}`, count(total)] as const;
  if (periods === undefined) return [`Issued in all periods${redraws}`, count(total)] as const;
  return [`Issued in ${period}`, count(periods.find((one) => one.period === period)?.issued ?? 0)] as const;
}

function StatusFigures({ status, definition, periods }: FiguresProps) {
  const scope = definition?.scope ?? "global";
  const next = <span class="full-number">{status.next_full_number ?? "none"}</span>;
  const figures: readonly (readonly [string, ComponentChildren])[] = [
    ["Next number", scope === "global" ? next : `one for each ${fieldLabel(scope)}`],
    issuedFigure({ status, definition, periods }),
    ...(scope === "global" && status.remaining !== null ? [["Left", count(status.remaining)] as const] : []),
    ["Format", definition && formatInTokens(definition)],
    ["Last drawn", status.last_generated === null ? "never" : instant(status.last_generated)],
  ];
  return (
    <dl class="figures">
      {figures.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

const FORMATS = [
  ["csv", "a spreadsheet (CSV)"],
  ["xlsx", "Excel (xlsx)"],
  ["ndjson", "an auditor, who checks it with folio verify"],
] as const;

/** Saves the records of a sequence, as a table or as `folio verify` checks them. */
function Export({ prefix }: { readonly prefix: string }) {
  const { download, progress } = useDownload();
  const save = async ({ format: chosen, period }: Readonly<Record<string, string>>): Promise<void> => {
    const [format] = FORMATS.find(([name]) => name === chosen) ?? FORMATS[0];
    saveAs(await download("exportRecords", { prefix, format, period }), `${fileStem(prefix)}.${format}`);
  };
  return (
    <DialogButton label="Export" title={`Export ${prefix}`} action="Save the file" save={save} progress={progress}>
      <Field label="Period" name="period" hint="Such as 2026, 2026-Q4 or 2026-11. Leave it empty for all periods." />
      <ChoiceField label="For" name="format" choices={FORMATS} />
    </DialogButton>
  );
}
