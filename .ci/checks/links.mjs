import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { root } from "../../scripts/paths.mjs";
import { readVersions } from "../../scripts/releases.mjs";
import { atLeast, CheckFailure, projectFiles } from "./outcome.mjs";

export const name = "links";
export const about =
  "every relative link, anchor and file name in the Markdown files resolves, as does every link that a release prints";

function withoutFences(text) {
  return text.replace(/^( *)(```+|~~~+)[^\n]*\n[\s\S]*?^\1\2 *$/gm, "");
}

/** The anchor that GitHub gives to a heading: lower case, no punctuation, blanks as hyphens. */
function anchorOf(heading) {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\p{M}\s_-]/gu, "")
    .replace(/\s/g, "-");
}

/** A page's anchors. Repeated headings are numbered. */
function findAnchors(text) {
  const seen = new Map();
  const anchors = new Set([...text.matchAll(/^<a id="(.+?)">/gm)].map(([, id]) => id));
  for (const [, heading] of withoutFences(text).matchAll(/^#{1,6} +(.+?)(?: +#+)? *$/gm)) {
    const shown = heading.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1");
    const anchor = anchorOf(shown);
    const count = seen.get(anchor) ?? 0;
    seen.set(anchor, count + 1);
    anchors.add(count === 0 ? anchor : `${anchor}-${count}`);
  }
  return anchors;
}

function findLinks(text) {
  const prose = withoutFences(text).replace(/`[^`\n]*`/g, "``");
  return [...prose.matchAll(/\]\(<?([^()\s>]+)>?(?: +"[^"]*")?\)/g), ...prose.matchAll(/^\[[^\]]+\]: +(\S+)/gm)].map(
    ([, target]) => target,
  );
}

/** The file names in a page's prose, such as `core.ts` or `src/raft/README.md`. */
function namedFiles(text) {
  const spans = withoutFences(text).matchAll(/`((?:[\w@.-]+\/)*[\w.-]+\.(?:ts|mjs|cjs|md|proto|yml|env))`/g);
  return [...spans].map(([, path]) => path);
}

function checkLink(target, page, files) {
  if (/^[a-z][a-z+.-]*:/i.test(target)) return undefined;
  const [path, anchor] = target.split("#");
  const linked = path === "" ? page : join(dirname(page), decodeURIComponent(path)).replace(/\/$/, "");
  if (!files.has(linked) && ![...files.keys()].some((file) => file.startsWith(`${linked}/`))) {
    return `links to ${target}: ${linked} does not exist`;
  }
  if (anchor === undefined || !linked.endsWith(".md") || findAnchors(files.get(linked)()).has(anchor)) return undefined;
  return `links to ${target}: ${linked} has no such heading`;
}

/** Checks a file name. One that starts with a dot is relative to the page; any other must be the end of a path. */
function checkFileName(path, page, files) {
  const exists = path.startsWith(".")
    ? files.has(join(dirname(page), path))
    : [...files.keys()].some((file) => `/${file}`.endsWith(`/${path}`));
  return exists ? undefined : `mentions ${path}: the file does not exist`;
}

/** Lists a page's broken links. @param files all files by path, each with a function that reads it */
function checkPage(page, files) {
  const text = files.get(page)();
  const faults = [
    ...findLinks(text).map((target) => checkLink(target, page, files)),
    ...namedFiles(text).map((path) => checkFileName(path, page, files)),
  ];
  return faults.filter((fault) => fault !== undefined).map((fault) => `${page} ${fault}`);
}

/** Lists the links of the npm package's manual that lead out of the package. */
function checkPackagedLinks(files) {
  const entries = ["README.md", ...JSON.parse(files.get("package.json")()).files];
  const isListed = (path) => entries.some((entry) => `${path}/`.startsWith(`${entry}/`));
  const packaged = new Map([...files].filter(([path]) => isListed(path) && !isListed(`!${path}`)));
  const pages = [...packaged.keys()].filter((path) => path.endsWith(".md"));
  atLeast(pages.length, 10, "packaged pages");
  return pages.flatMap((page) =>
    findLinks(files.get(page)())
      .flatMap((target) => checkLink(target, page, packaged) ?? [])
      .map((fault) => `in the npm package, ${page} ${fault}`),
  );
}

/** Git pathspecs for the code that users get. Its messages, alerts and API descriptions link to the manual. */
const SHIPPED = ["src", "cluster", "clients", "proto", ":!*.md"];

/**
 * Finds the links to the manual in source code, except in comments, which no user sees. A message names a section
 * either by its anchor, or as `"Its heading" in docs/page.md`.
 */
function findPrintedLinks(source) {
  const code = source.replace(/^\s*(\/?\*|\/\/|#).*/gm, "");
  const links = code.matchAll(/(?:"([^"\n]+)" (?:in|of) )?\b(docs\/[\w/-]+\.md)(#[\w-]+)?/g);
  return [...links].map(([, heading, page, anchor = ""]) =>
    heading === undefined ? page + anchor : `${page}#${anchorOf(heading)}`,
  );
}

/**
 * Collects the links to the manual that this version or the last release shows to users, since both must keep
 * working. A version that git can't read is skipped: a shallow clone lacks the release, and a source archive has no
 * git data at all.
 */
function readPrintedLinks() {
  const versions = [
    [],
    ...readVersions()
      .releases.slice(-1)
      .map(({ commit }) => [commit]),
  ];
  const found = versions
    .map((commit) =>
      spawnSync("git", ["grep", "-hI", "docs/", ...commit, "--", ...SHIPPED], { cwd: root, encoding: "utf8" }),
    )
    .filter(({ status }) => status === 0);
  const links = [...new Set(found.flatMap(({ stdout }) => findPrintedLinks(stdout)))];
  if (found.length > 0) atLeast(links.length, 20, "printed links");
  return { links, summary: `${links.length} printed by ${found.length} of ${versions.length} versions` };
}

function checkPrintedLinks(links, files) {
  return links
    .flatMap((link) => checkLink(link, "README.md", files) ?? [])
    .map((fault) => `a version of Folio ${fault}`);
}

/** Tests the check on pages with known broken links: it must find exactly those. */
function selfTest() {
  const samples = new Map([
    [
      "docs/a.md",
      "# A `b` & c\n## Same\n## Same\n[x](b.md#one) [y](#a-b--c) [z](#same-1) [f](../src/) `one.ts` [w](https://x.y/z)",
    ],
    [
      "docs/b.md",
      "# One\n```\n# Two\n[no](link.md)\n```\n`[no](link.md)` [x](gone.md) [y](a.md#two) [z](#two) `gone.ts` `src/two/one.ts` `../one.ts` `../src/one.ts`",
    ],
    ["src/one.ts", ""],
  ]);
  const files = new Map([...samples].map(([path, text]) => [path, () => text]));
  const printed = findPrintedLinks(
    '// docs/comment.md\nfail("See docs/b.md#one or docs/b.md#two.");\n`see "One" in docs/b.md, or "Moved away" in docs/b.md`',
  );
  const found = [
    ...checkPage("docs/a.md", files),
    ...checkPage("docs/b.md", files),
    ...checkPrintedLinks(printed, files),
  ];
  const expected = [
    "gone.md",
    "a.md#two",
    "#two",
    "gone.ts",
    "src/two/one.ts",
    "../one.ts",
    "docs/b.md#two",
    "docs/b.md#moved-away",
  ];
  if (found.length === expected.length && expected.every((target, index) => found[index].includes(` ${target}: `)))
    return;
  throw new CheckFailure(`expected ${expected.length} broken links in the samples, but found:\n${found.join("\n")}`);
}

export function run() {
  selfTest();
  const files = new Map(projectFiles().map((path) => [path, () => readFileSync(join(root, path), "utf8")]));
  const pages = [...files.keys()].filter((path) => path.endsWith(".md"));
  const printed = readPrintedLinks();
  const faults = [
    ...pages.flatMap((page) => checkPage(page, files)),
    ...checkPackagedLinks(files),
    ...checkPrintedLinks(printed.links, files),
  ];
  if (faults.length > 0) throw new CheckFailure(faults.join("\n"));
  const count = pages.flatMap((page) => findLinks(files.get(page)())).length;
  return `${atLeast(pages.length, 10, "pages")}, ${atLeast(count, 20, "links")}, ${printed.summary}`;
}
