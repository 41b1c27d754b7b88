import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import ts from "typescript";
import { root } from "./page.js";

/** Stands for a value that is filled in at run time. */
const VALUE = "\0";
/**
 * Where a quoted message is split before its parts are looked up in the source: at sample values (numbers, names in
 * capitals, "…"), and at punctuation, where the source may join two strings.
 */
const SEAM = /…|[^\s(]*\d[^\s,.:)]*|\b[A-Z][A-Z_-]+\b|[.:;] /;
const COMMAND = /^(docker|kubectl|npx|npm|folio|curl|--)\s/;

/** The code spans in the first column of a table of messages, and all other spans that read like a sentence. */
function findQuotes(page: string): string[] {
  const spans = (text: string) => [...text.matchAll(/`([^`\n]+)`/g)].map(([, span = ""]) => span);
  const firstCells = page
    .split("\n\n")
    .filter((block) => /^\| (message|reason) \|/.test(block))
    .flatMap((table) => table.split("\n").map((row) => row.split("|")[1] ?? ""));
  const sentences = spans(page).filter((span) => span.split(" ").length > 2);
  return [...new Set([...firstCells.flatMap(spans), ...sentences])].filter((quote) => !COMMAND.test(quote));
}

function textOf(node: ts.Node): string {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (ts.isTemplateExpression(node)) {
    return [node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text).join(VALUE);
  }
  const isSum = ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.PlusToken;
  return isSum ? textOf(node.left) + textOf(node.right) : VALUE;
}

/** The strings of a source file, without its comments. */
function extractStrings(source: string): string {
  const strings: string[] = [];
  const visit = (node: ts.Node): void => {
    const text = textOf(node);
    if (text !== VALUE) strings.push(text);
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile("source.ts", source, ts.ScriptTarget.ES2023));
  return strings.join(VALUE);
}

/** The parts of a quoted message that occur in no string of the source. Names such as PEERS are checked too. */
function findMissing(quote: string, strings: string): string[] {
  const phrases = quote.split(SEAM).map((part) => part.replace(/^\W+|\W+$/g, ""));
  const names = quote.match(/\b[A-Z][A-Z_]+\b/g) ?? [];

  return [
    // Without the first letter, which is capitalized where a message starts a sentence.
    ...phrases.filter((phrase) => !strings.includes(phrase.slice(1))),
    ...names.filter((name) => !strings.includes(name)),
  ];
}

t.test("every message that the pages on troubleshooting and disasters quote exists in the source", async (t) => {
  // compat/ has the frozen wording of older levels, which a current cluster doesn't print.
  const strings = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts") && !/\b(compat|generated)\b/.test(path))
    .map((path) => extractStrings(readFileSync(join(root, "src", path), "utf8")))
    .join(VALUE);
  const quotes = findQuotes(readFileSync(join(root, "docs/troubleshooting.md"), "utf8"));
  t.ok(quotes.length > 30, `${quotes.length} quotes`);
  const reasons = findQuotes(readFileSync(join(root, "docs/reference/recovery.md"), "utf8"));
  t.ok(reasons.length > 5, `${reasons.length} reasons to wait`);
  const outdated = [...quotes, ...reasons].flatMap((quote) =>
    findMissing(quote, strings).map((part) => `"${part}" in: ${quote}`),
  );
  t.same(outdated, []);
});

t.test("the check fails for a quoted message that was reworded or now appears only in a comment", async (t) => {
  const strings = extractStrings(`// the disk is full\nfail(\`node \${id} is not in \` + "PEERS or JOIN");`);
  const page = "| message | fix |\n|---|---|\n| `Node 2 is not in PEERS` | `ulimit -n` |\n\nSee `the disk is full`.";
  t.same(findQuotes(page), ["Node 2 is not in PEERS", "the disk is full"]);
  t.same(findMissing("Node 2 is not in PEERS", strings), []);
  t.same(findMissing("Node 2 is missing from PEERS", strings), ["is missing from"]);
  t.same(findMissing("Node 2 is not in MEMBERS", strings), ["MEMBERS"]);
  t.same(findMissing("the disk is full", strings), ["the disk is full"]);
});
