import { clone, create, type MessageInitShape } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  EnumValueDescriptorProtoSchema,
  FieldDescriptorProtoSchema,
  FileDescriptorSetSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";
import t from "tap";
import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import { withMutatedModule } from "../../simulation/mutants/mirror.js";
import type { Patch } from "../../simulation/mutants/mutant.js";
import { compileProtocols } from "../protocols.js";
import { type Content, logContents } from "./contents.js";
import { objections } from "./objections.js";

// Everything new in the log must wait for a new level, because older nodes would apply it differently. These tests
// plant additions that don't wait, to prove that the check (`objections`) reports them.

const level = RELEASED_LEVELS.length;
const protocols = compileProtocols("proto");
const today = logContents(protocols);

function notToday(contents: readonly Content[]): Content[] {
  const ids = new Set(today.map(({ id }) => id));
  return contents.filter(({ id }) => !ids.has(id));
}

/** The names in the objections to these additions. */
function reported(additions: readonly Content[], at = level): string[] {
  return objections(additions, at, []).map((sentence) => sentence.replace(/ (needs only|has no) level.*/, ""));
}

/** Changes one protobuf message, and returns what the log could then contain that it can't today. */
function plantedIn(machine: string, name: string, change: (message: DescriptorProto) => void): Content[] {
  const changed = clone(FileDescriptorSetSchema, protocols);
  const file = changed.file.find((one) => one.package === `folio.${machine}.v1`);
  const message = file?.messageType.find((one) => one.name === name);
  if (message === undefined) throw new Error(`${machine} has no message ${name}`);
  change(message);
  return notToday(logContents(changed));
}

/** Returns a change that adds a field named "planted" to a protobuf message. */
function field(more: MessageInitShape<typeof FieldDescriptorProtoSchema> = {}): (message: DescriptorProto) => void {
  const planted = create(FieldDescriptorProtoSchema, more);
  Object.assign(planted, { name: "planted", jsonName: "planted", number: 999 });
  planted.type = planted.typeName === "" ? Type.UINT32 : Type.MESSAGE;
  return (message) => message.field.push(planted);
}

t.test("a new field or command is reported if it needs no new level", async (t) => {
  const range = { typeName: ".folio.sequence.v1.DayRange" };
  const parts = (start: string) => [`${start} = {}`, `${start}.first = 1`, `${start}.last = 1`];
  const list = plantedIn("sequence", "Configure", field({ ...range, label: Label.REPEATED }));
  t.same(reported(list), parts("sequence.Command.configure.planted"), "a list in a definition");
  const command = plantedIn("sequence", "Command", field({ ...range, oneofIndex: 0 }));
  t.same(reported(command), parts("sequence.Command.planted"), "a command");
  const kind = create(EnumValueDescriptorProtoSchema, { name: "KIND_PLANTED", number: 9 });
  const member = plantedIn("log", "Member", ({ enumType }) => enumType[0]?.value.push(kind));
  t.same(reported(member), ["log.Configuration.members.kind = 9"], "an enum value");
  for (const [machine, message, paths] of [
    ["sequence", "LastListed", ["Command.take_over.ends"]],
    ["sequence", "Provenance", ["Command.provenance"]],
    ["sequence", "Names", ["Command.change_key.limits.prefixes", "Command.change_key.limits.sites"]],
    ["inventory", "Transfer", ["Command.update.changes.transfer"]],
    ["orders", "Line", ["Command.create_order.cart.lines", "Command.change_order.cart.lines"]],
    ["log", "RegisterSession", ["SessionCommand.register"]],
  ] as const) {
    const expected = paths.map((path) => `${machine}.${path}.planted = 1`);
    t.same(reported(plantedIn(machine, message, field())), expected, `a field of ${message}`);
  }
});

/** Everything that a patched copy of Folio can write into the log. */
function contentsWith(patches: readonly Patch[]): Promise<Content[]> {
  const mutant = { name: "planted additions", bug: "planted", patches };
  return withMutatedModule(mutant, "test/released/commands/contents.js", async (copy: typeof import("./contents.js")) =>
    copy.logContents(protocols),
  );
}

/** A patch that inserts `added` after the text `find` in a compiled source file. */
function insertAfter(file: string, find: string, added: string): Patch {
  return { file: `src/${file}.js`, find, replace: find + added };
}

const DEFINITION = "sequence/definition/definition";
const TOKENS = "sequence/definition/template/tokens";
const NEW_WORD = insertAfter(DEFINITION, '"keep", "reuse"', ', "planted"');
const NEW_CHECK = insertAfter(
  "sequence/definition/template/check-digits",
  "const ALGORITHMS = {",
  '"planted-10": { width: 1 },',
);

t.test("a new value or token is reported if it needs no new level", async (t) => {
  const contents = await contentsWith([
    NEW_WORD,
    NEW_CHECK,
    insertAfter(TOKENS, 'scope("SITE", "site"),', 'scope("PLANTED", "site"), scope("NEW(SYNTAX)", "site"),'),
    insertAfter(TOKENS, "/^FY:(YY|YYYY)([-", "~"),
    insertAfter(DEFINITION, "most: 12", "0"),
    insertAfter(DEFINITION, '"mexico",', '"planted",'),
    insertAfter("shop/domain/orders/orders", 'ORDER_STATUSES = ["pending",', '"planted",'),
  ]);
  const years = ["YY~YY", "YY~YYYY", "YYYY~YY", "YYYY~YYYY"].map((pair) => `FY:${pair}`);
  const settings = [
    ...["PLANTED", "NEW(SYNTAX)", "CHECK:planted-10", ...years].map((token) => `template = "{SEQ}{${token}}"`),
    "fiscal_year_start = 120",
    'gap_policy = "planted"',
    'profile = "planted"',
  ];
  t.same(
    reported(notToday(contents)).sort(),
    [
      ...settings.map((one) => `sequence.Command.configure.${one}`),
      'orders.Command.change_order.status = "planted"',
    ].sort(),
  );
});

t.test("a new value or token passes once it needs the new level, also beside older tokens", async (t) => {
  const contents = await contentsWith([
    // Declares that the new gap policy needs the feature "planted". The last patch gives that feature the next level.
    { ...NEW_WORD, replace: `${NEW_WORD.replace}], later: { planted: "planted" }, unused: [` },
    { ...NEW_CHECK, replace: NEW_CHECK.replace.replace("width: 1", 'width: 1, needs: "planted"') },
    insertAfter("sequence/levels", "const SINCE = {", `planted: ${level + 1},`),
  ]);
  t.equal(notToday(contents).length, 2);
  t.same(reported(notToday(contents)), []);
});

// A command's `fieldsNeed` lists the features, and so the level, that its fields require.
t.test("a field passes as an addition only if `fieldsNeed` gives it the new level", async (t) => {
  const resetKeys = (contents: readonly Content[]) => contents.filter(({ name }) => /\.reset\.reset_key\b/.test(name));
  t.ok(resetKeys(today).length > 0);
  t.equal(reported(resetKeys(today)).length, resetKeys(today).length);
  const declared = await contentsWith([
    insertAfter(
      "sequence/commands/reset",
      "export const RESET = {",
      'fieldsNeed: ({ resetKey }) => (resetKey === undefined ? [] : ["planted"]),',
    ),
    insertAfter("sequence/levels", "const SINCE = {", `planted: ${level + 1},`),
  ]);
  t.equal(resetKeys(declared).length, resetKeys(today).length);
  t.same(reported(resetKeys(declared)), []);
});
