// The options that describe the user's table.

import { type Command, InvalidArgumentError } from "@commander-js/extra-typings";
import { isPrefix } from "../../../sequence/public/names.js";
import { type ColumnNames, type Layout, REQUIRED_ROLES, ROLES } from "../../number-rows/layout.js";
import { optionGroup } from "../base/define-command.js";

export const addTableOptions = optionGroup((command: Command) =>
  command
    .argument("<table>", "the table or view, written as in SQL")
    .option(
      "--columns <pairs>",
      "your own column names, such as id=uuid,number=invoice_no; site= leaves that column out",
      columnNames,
    )
    .option("--prefix <prefix>", "the sequence of every row, for a table without a prefix column", prefixName),
);

export function layoutOf(
  name: string,
  { columns, prefix, touch }: Pick<Layout, "columns" | "prefix" | "touch">,
): Layout {
  return { name, columns, prefix, touch };
}

/** Parses `id=uuid,number=invoice_no,site=`, and adds it to the earlier uses of the option. */
function columnNames(text: string, earlier: ColumnNames | undefined): ColumnNames {
  const names = { ...earlier };
  for (const pair of text.split(",")) {
    const [key, name] = pair.split(/=(.*)/s, 2).map((part) => part.trim());
    const role = ROLES.find((one) => one === key);
    if (role === undefined || name === undefined) {
      throw new InvalidArgumentError(`It must be pairs such as id=uuid, each for one of ${ROLES.join(", ")}.`);
    }
    if (names[role] !== undefined) throw new InvalidArgumentError(`It names ${role} twice.`);
    if (name === "" && role !== "prefix" && REQUIRED_ROLES.some((required) => required === role)) {
      throw new InvalidArgumentError(`The column for ${role} can't be left out.`);
    }
    names[role] = name;
  }
  return names;
}

function prefixName(text: string): string {
  if (isPrefix(text)) return text;
  throw new InvalidArgumentError("It must be a sequence's prefix, such as INV or acme:CN.");
}
