import { listUnfinishedImports } from "../../../../src/sequence/public/queries.js";
import { type Books, findSeries, same } from "./books.js";
import { type Folio, read } from "./reader.js";

/** The query must return every list end, whichever level recorded it, and even if its series doesn't exist yet. */
export async function judgeUnfinishedImports(books: Books, folio: Folio): Promise<void> {
  const expected = books.living.flatMap((sequence) =>
    [...sequence.listEnds].map(([name, { counter, notedBy }]) => {
      const [period = "", ...scope] = name.split("/");
      const isSkipped = counter <= (findSeries(sequence, period, scope.join("/"))?.guard ?? -1);
      return [sequence.prefix, name, counter, isSkipped, notedBy?.id, notedBy?.command.provenance.principal].join(" ");
    }),
  );
  const { imports } = await read(folio, listUnfinishedImports, { prefix: undefined, seriesMax: 1000 });
  const found = imports.map(({ prefix, period, scopeKey, counter, isSkipped, note }) =>
    [prefix, `${period}/${scopeKey}`, counter, isSkipped, note?.messageId, note?.principal].join(" "),
  );
  same("unfinished imports", found.sort(), expected.sort());
}
