import { join } from "node:path";
import t from "tap";
import ts from "typescript";
import { root } from "../docs/page.js";
import { goSurface } from "../released/go.js";

const MAIN = "client/index";
/**
 * Maps each of the package's entry points to the others that its users can import types from. The fetch client has
 * none, because it also runs outside Node.
 */
const ENTRIES: Readonly<Record<string, readonly string[]>> = {
  [MAIN]: [],
  "client/fetch": [],
  "server/node/embedded/start-node": [MAIN],
  "server/node/embedded/testing": [MAIN],
};

const PACKAGE = join(root, "dist/package").replaceAll("\\", "/");
const pathOf = (entry: string) => `${PACKAGE}/${entry}.d.ts`;
const program = ts.createProgram(Object.keys(ENTRIES).map(pathOf), { module: ts.ModuleKind.NodeNext, types: [] });
const checker = program.getTypeChecker();

function resolved(symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

/** An alias of a class stands for the class. */
function typeOf(symbol: ts.Symbol): ts.Symbol {
  const aliased = checker.getDeclaredTypeOfSymbol(symbol).getSymbol();
  return aliased !== undefined && aliased.flags & ts.SymbolFlags.Class ? aliased : symbol;
}

function exportsOf(entry: string): readonly ts.Symbol[] {
  const file = program.getSourceFile(pathOf(entry));
  const module = file && checker.getSymbolAtLocation(file);
  if (module === undefined) throw new Error(`${entry} has no declarations`);
  return checker.getExportsOfModule(module).map(resolved);
}

/**
 * Whether a declaration is out of a user's reach: a private or protected member, or a converter in records.d.ts
 * (`…Of`), which the package re-exports with `export type` only.
 */
function isInternal(node: ts.Node): boolean {
  const modifiers = ts.getCombinedModifierFlags(node as ts.Declaration);
  const isConverter = node.getSourceFile().fileName.endsWith("/records.d.ts") && /^\w+Of$/.test(nameOf(node));
  return isConverter || (modifiers & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0;
}

function nameOf(node: ts.Node): string {
  return ts.getNameOfDeclaration(node as ts.Declaration)?.getText() ?? "";
}

/**
 * The package's types that these declarations refer to, directly or not. A base type needn't be importable itself, so
 * only the types in its members are included.
 */
function typesNamedBy(symbols: readonly ts.Symbol[]): readonly ts.Symbol[] {
  const [reached, referenced] = [new Set(symbols), new Set<ts.Symbol>()];
  const reach = (name: ts.Node, isBase: boolean) => {
    const found = checker.getSymbolAtLocation(name);
    if (found === undefined) throw new Error(`${name.getText()} can't be resolved`);
    const symbol = resolved(found);
    const isInPackage = symbol.declarations?.[0]?.getSourceFile().fileName.startsWith(PACKAGE) === true;
    if (!isInPackage || symbol.flags & ts.SymbolFlags.TypeParameter) return;
    reached.add(symbol);
    if (!isBase) referenced.add(symbol);
  };
  const visit = (node: ts.Node): void => {
    if (isInternal(node) || ts.isTypeParameterDeclaration(node)) return;
    // A base's type arguments are internal, such as a client's transport.
    if (ts.isExpressionWithTypeArguments(node)) reach(node.expression, true);
    else ts.forEachChild(node, visit);
    if (ts.isTypeReferenceNode(node)) reach(node.typeName, false);
    if (ts.isImportTypeNode(node) && node.qualifier !== undefined) reach(node.qualifier, false);
  };
  for (const symbol of reached) symbol.declarations?.forEach(visit);
  return [...referenced];
}

for (const [entry, others] of Object.entries(ENTRIES)) {
  t.test(`a program can import every type that ${entry} takes or returns`, async (t) => {
    const importable = [entry, ...others].flatMap(exportsOf).map(typeOf);
    const referenced = typesNamedBy(exportsOf(entry));
    t.ok(referenced.some(({ name }) => name === "DrawnNumber"));
    t.same(
      referenced.filter((symbol) => !importable.includes(typeOf(symbol))).map(({ name }) => name),
      [],
    );
  });
}

t.test("the Go client's exported functions and fields have no unexported or internal types", async (t) => {
  const types = [...goSurface().values()].flat().filter((trait) => trait.startsWith("type="));
  const withoutLabels = (type: string) => type.replace(/^type=|(?<=\()\w+ (?=\w)/g, "");
  const names = new Set(types.flatMap((type) => withoutLabels(type).match(/[\w.]+/g) ?? []));
  t.ok(names.has("DrawnNumber"));
  const isPublic =
    /^(\.{3})?([A-Z]\w*|(context|time|tls|grpc|credentials)\.\w+|bool|error|func|int(32|64)?|interface|map|string)$/;
  t.same(
    [...names].filter((name) => !isPublic.test(name)),
    [],
  );
});
