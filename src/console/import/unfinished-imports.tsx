import type { Status } from "../../admin/responses.js";

type UnfinishedImport = NonNullable<Status["unfinished_imports"]>[number];

const SHOWN_MAX = 20;

interface UnfinishedImportsProps {
  readonly imports: readonly UnfinishedImport[] | undefined;
}

/** The ends that draws will skip to. Those that were skipped already are among the sequence's gaps. */
export function UnfinishedImports({ imports = [] }: UnfinishedImportsProps) {
  const open = imports.filter(({ skipped }) => !skipped);
  if (open.length === 0) return null;
  return (
    <section class="card">
      <h2>Unfinished imports</h2>
      <ul class="notes">
        {open.slice(0, SHOWN_MAX).map((end) => (
          <li key={`${end.period} ${end.scope_key}`} class="urgent">
            <p>
              <strong>An import up to {end.last_full_number} is unfinished.</strong> That counter's next draw skips past
              this number. First import the whole list again. If that number is a mistake, give it up afterwards with{" "}
              <code>folio give-up-import</code>.
            </p>
          </li>
        ))}
      </ul>
      {open.length > SHOWN_MAX && <p class="aside">And {open.length - SHOWN_MAX} more.</p>}
    </section>
  );
}
