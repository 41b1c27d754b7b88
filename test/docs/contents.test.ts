import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import t from "tap";
import { PageCommands } from "../deploy/terminal.js";
import { commandBlocksOf, root } from "./page.js";

const read = (path: string) => readFileSync(join(root, path), "utf8");

t.test("the README's Compose commands are among those that the Compose test runs", async (t) => {
  // The Compose test runs every command in the deployment page's section "Compose". `unused` lists the commands that
  // haven't been run yet, which in this test is all of them.
  const tested = new PageCommands("Compose").unused;
  const shown = commandBlocksOf("README.md")
    .flat()
    .map(({ line }) => line.replace(/ +#.*/, ""))
    .filter((line) => line.startsWith("docker "));
  t.not(shown.length, 0);
  t.same(
    shown.filter((line) => !tested.includes(line)),
    [],
  );
});

t.test("the manual's index lists every page", async (t) => {
  const pages = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".md") && name !== "README.md")
    .map((name) => name.split(sep).join("/"));
  const linked = [...read("docs/README.md").matchAll(/\]\((.+?)\)/g)].map(([, page]) => page);
  // The package leaves out the pages for contributors, so the index names them without a link.
  const named = [...read("docs/README.md").matchAll(/`docs\/(.+?)`/g)].map(([, page]) => page);
  t.same([...linked, ...named].sort(), pages.sort());
});
