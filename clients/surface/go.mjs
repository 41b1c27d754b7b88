import { calls, camel, listItems, options, records, requestFields, wrapped } from "./model.mjs";

const TYPES = { text: "string", flag: "bool", int32: "int32", int64: "int64", enum: "bool", map: "map[string]string" };

const pascal = (name) => camel(name).replace(/^./, (letter) => letter.toUpperCase());
/**
 * A name in Go's style, with initialisms in capitals: request_id becomes RequestID. protoc-gen-go's names use
 * `pascal`.
 */
const goName = (name) =>
  pascal(name)
    .replace(/Id(?=[A-Z]|$)/g, "ID")
    .replace("Ttl", "TTL");

const remark = (comment, indent = "\t") => (comment === undefined ? [] : wrapped(comment, `${indent}// `));

const lowered = (comment) => comment[0].toLowerCase() + comment.slice(1);

/** Aligns names and values in columns as gofmt does. Each comment starts a new group of aligned rows. */
function aligned(rows, indent) {
  const groups = [[]];
  for (const row of rows) {
    if (row.comment !== undefined) groups.push([]);
    groups.at(-1).push(row);
  }
  return groups.flatMap((group) => {
    const width = Math.max(...group.map(({ name }) => name.length));
    return group.flatMap(({ name, value, comment }) => [
      ...remark(comment, indent),
      `${indent}${name.padEnd(width)} ${value}`,
    ]);
  });
}

function recordLines({ name, converter, message, comment, base, fields }) {
  const members = fields.map((field) => {
    const { type, record, isRepeated } = field;
    const one = record?.name ?? TYPES[type];
    const isPointer = field.isOptional || (record && !isRepeated && !field.isAlways);
    return {
      name: goName(field.name),
      value: `${isRepeated ? "[]" : isPointer ? "*" : ""}${one}`,
      comment: field.comment,
    };
  });
  const row = (field) => ({ name: `${goName(field.name)}:`, value: `${readingOf(field)},` });
  const inherited = (base?.fields ?? []).map((field) => `${goName(field.name)}: ${readingOf(field)}`);
  return [
    "",
    ...remark(comment === undefined ? `${name} is ${originOf(name)}.` : `${name}: ${lowered(comment)}`, ""),
    `type ${name} struct {`,
    ...(base ? [`\t${base.name}`] : []),
    ...aligned(members, "\t"),
    "}",
    "",
    `func ${converter}(message *sequentialid.${message}) ${name} {`,
    `\treturn ${name}{`,
    ...aligned(
      [
        ...(base ? [{ name: `${base.name}:`, value: `${base.name}{${inherited.join(", ")}},` }] : []),
        ...fields.map(row),
      ],
      "\t\t",
    ),
    "\t}",
    "}",
  ];
}

function originOf(record) {
  const names = calls("go")
    .filter((call) => call.record?.name === record)
    .map(({ name }) => goName(name));
  return names.length === 0 ? "part of an answer" : `what ${names.join(", ")} answer${names.length === 1 ? "s" : ""}`;
}

function readingOf({ wire, wrapper, type, record, isRepeated, isOptional, isAlways, preset, fallback }) {
  const value = `message.Get${pascal(wire)}()`;
  if (record !== undefined && isRepeated) return `each(${value}${wrapper ? ".GetItems()" : ""}, ${record.converter})`;
  if (record !== undefined)
    return isAlways ? `${record.converter}(${value})` : `pointed(message.${pascal(wire)}, ${record.converter})`;
  if (isRepeated) return `append([]string{}, ${value}...)`;
  if (type === "enum") return `${value} == 0`;
  if (preset) return `valueOr(message.${pascal(wire)}, ${JSON.stringify(preset)})`;
  if (fallback !== undefined) return `firstText(${value}, message.Get${pascal(fallback)}())`;
  return isOptional ? `message.${pascal(wire)}` : value;
}

function optionLines({ name, base, fields }) {
  const rows = fields.map((field) => {
    return {
      name: goName(field.name),
      value: field.wrapper ? `[]${field.record.name}` : `${field.isOptional ? "*" : ""}${TYPES[field.type]}`,
      comment: field.comment,
    };
  });
  const required = fields.filter((field) => field.isRequired).map((field) => goName(field.name));
  const needed = required.length === 0 ? "" : ` but ${required.join(" and ")}`;
  return [
    "",
    `// ${name} are all optional${needed}. See Ptr.`,
    `type ${name} struct {`,
    ...(base ? [`\t${base}`] : []),
    ...aligned(rows, "\t"),
    "}",
  ];
}

function sourceOf({ from, name, compound }) {
  if (from === "parameter") return camel(name);
  return `${from === "compound" ? compound.name : "options"}.${goName(name)}`;
}

function givenValue(field) {
  if (field.wrapper) return `to${field.wrapper}(${sourceOf(field)})`;
  return field.isRepeated ? `each(${sourceOf(field)}, to${field.message})` : sourceOf(field);
}

function requestRows(fields, indent) {
  const rows = fields
    .filter(({ from }) => from !== "message")
    .map((field) => {
      // A parameter is a plain value, so pass its address if the protocol's field is optional (a pointer).
      const isPointer = field.isOptional && field.from === "parameter";
      return { name: `${pascal(field.wire)}:`, value: `${isPointer ? "&" : ""}${givenValue(field)},` };
    });
  const inner = fields.filter(({ from }) => from === "message");
  return [
    ...aligned(rows, indent),
    ...inner.flatMap((field) => [
      `${indent}${pascal(field.wire)}: &sequentialid.${field.message}{`,
      ...requestRows(field.fields, `${indent}\t`),
      `${indent}},`,
    ]),
  ];
}

function parameterTexts({ parameters, options: taken }) {
  const typeOf = ({ compound, type, isRepeated, message }) => (isRepeated ? `[]${message}` : (compound ?? TYPES[type]));
  const texts = parameters.map((parameter) => `${camel(parameter.name)} ${typeOf(parameter)}`);
  return taken === undefined ? texts : [...texts, `options ${taken.name}`];
}

function requestFunction(call) {
  const parameters = parameterTexts(call);
  const rows = requestRows(requestFields(call), "\t\t");
  return [
    "",
    `func ${camel(call.name)}Request(${parameters.join(", ")}) *sequentialid.${call.rpc.request} {`,
    ...(rows.length === 0
      ? [`\treturn &sequentialid.${call.rpc.request}{}`]
      : [`\treturn &sequentialid.${call.rpc.request}{`, ...rows, "\t}"]),
    "}",
  ];
}

/** Converts an item of a list to its message. */
function itemFunction({ name, fields }) {
  return [
    "",
    `func to${name}(item ${name}) *sequentialid.${name} {`,
    `\treturn &sequentialid.${name}{`,
    ...requestRows(fields, "\t\t"),
    "\t}",
    "}",
  ];
}

const SENDING = {
  keyed: "options.drawing(&request.IdempotencyKey)",
  all_keyed: "drawingAll(documents)",
  own: "number.settling()",
  all_own: "settlingAll(numbers)",
  idempotent: "call{repeatability: keyed}",
  read: "call{repeatability: read}",
  once: "call{repeatability: once}",
};

function methodLines(call) {
  const { name, rpc, parameters, options: taken, send, record, part } = call;
  const given = [...parameters.map((one) => camel(one.name)), ...(taken ? ["options"] : [])];
  const [type, read] = answerOf(record, part, rpc.response);
  const rpcName = `sequentialid.SequentialIDServiceClient.${rpc.name}`;
  return [
    "",
    ...remark(`${goName(name)} ${lowered(rpc.comment)}`, ""),
    `func (c *Client) ${goName(name)}(${["ctx context.Context", ...parameterTexts(call)].join(", ")}) (${type}, error) {`,
    `\trequest := ${camel(name)}Request(${given.join(", ")})`,
    `\treturn run(ctx, c, ${SENDING[send]}, request, ${rpcName}, ${read})`,
    "}",
  ];
}

function answerOf({ name, converter }, part, response) {
  if (part === undefined) return [name, converter];
  const value = `answer.Get${pascal(part.wire)}()`;
  const [type, read] = part.isRepeated
    ? [`[]${name}`, `each(${value}, ${converter})`]
    : part.isFound
      ? [`*${name}`, `pointed(answer.${pascal(part.wire)}, ${converter})`]
      : [name, `${converter}(${value})`];
  return [type, `func(answer *sequentialid.${response}) ${type} {\n\t\treturn ${read}\n\t}`];
}

/** @returns the lines of each file */
export function go() {
  const all = calls("go");
  const wire = ["", 'import "folio-numbers/folio/sequentialid"'];
  return {
    "clients/go/records.go": [
      "package folio",
      ...wire,
      "",
      "// Times are RFC 3339 in UTC.",
      ...records("go").flatMap(recordLines),
      "",
    ],
    "clients/go/options.go": ["package folio", ...[...options("go").values()].flatMap(optionLines), ""],
    "clients/go/plainrequests.go": [
      "package folio",
      ...wire,
      ...all.flatMap(requestFunction),
      ...listItems().flatMap(itemFunction),
      "",
    ],
    "clients/go/plaincalls.go": [
      "package folio",
      "",
      "import (",
      '\t"context"',
      "",
      '\t"folio-numbers/folio/sequentialid"',
      ")",
      ...all.filter(({ send }) => send !== undefined).flatMap(methodLines),
      "",
    ],
  };
}
