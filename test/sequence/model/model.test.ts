import t from "tap";
import { COMMANDS } from "../../../src/sequence/command.js";
import { PROFILE_NAMES, SETTING_NAMES } from "../../../src/sequence/definition/definition.js";
import type { LifeRun } from "./life.js";
import { PROFILES } from "./reference/formats.js";
import { QUERY_JUDGES } from "./reference/queries.js";
import { playLives } from "./run.js";
import { CHANGES, FORMATS, PROFILED, RANGE_LISTS, SHARING } from "./values.js";

// Plays lives (seeded random histories of commands and queries) against the real state machine, and compares every
// result with the reference model. Each family of lives concentrates on other features.

const LIVES = 40;
const RANGE_LIVES = 10;
const RESTORE_LIVES = 10;
const FOCUSED_LIVES = 16;
const SETTINGS_LIVES = 6;
const RARE_LIVES = 12;
const LETTER_LIVES = 12;
const RESET_LIVES = 24;
const REDONE_LIVES = 24;
const ORDER_LIVES = 24;
const BILLING_LIVES = 4;
const SITE_LIVES = 6;
const LIVES_MAX = 500;

/** The kinds of commands and queries that succeeded in any life (random history), plus "REST" and "direct". */
const produced = new Set<string>();
/**
 * Counts the lives that ended early, the model's verdicts on results, and the open verdicts, where the model accepts
 * either outcome. Too many of the first or last would make the test meaningless.
 */
const total = { abandoned: 0, verdicts: 0, open: 0 };

/** Adds a finished life to `total` and `produced`. `books` is its record of calls and verdicts. */
function note({ books, isAbandoned, judgedQueries }: LifeRun): void {
  if (isAbandoned) total.abandoned++;
  total.verdicts += books.verdicts.count;
  total.open += books.verdicts.open.length;
  for (const kind of judgedQueries) produced.add(kind);
  for (const { command, result, rest } of books.calls) {
    if (result.kind !== "refused") produced.add(command.kind).add(rest === undefined ? "direct" : "REST");
  }
}

t.test("randomly generated sequence histories match the reference model", async (t) => {
  const failure = await playLives({ seed: 1, count: LIVES, shrinks: true, onLife: note });
  if (failure !== undefined) t.fail(failure);
  t.ok(total.abandoned < LIVES / 10, "few histories end early because of a known bug in an older level");
  t.ok(total.open < total.verdicts * 0.03, `${total.open} of ${total.verdicts} verdicts accept either outcome`);
});

t.test("histories with UUIDs, unfinished imports, check digits and limits match the reference model", async (t) => {
  t.equal(
    await playLives({ seed: 1, count: FOCUSED_LIVES, family: "focused", shrinks: true, onLife: note }),
    undefined,
  );
});

t.test("histories of sequences with granted ranges match the reference model", async (t) => {
  t.equal(await playLives({ seed: 1, count: RANGE_LIVES, family: "ranges", shrinks: true }), undefined);
});

t.test("histories in which the cluster's settings change match the reference model", async (t) => {
  t.equal(
    await playLives({ seed: 1, count: SETTINGS_LIVES, family: "settings", shrinks: true, onLife: note }),
    undefined,
  );
});

t.test("after a restore by the documented procedure, no imported number is issued again", async (t) => {
  t.equal(await playLives({ seed: 1, count: RESTORE_LIVES, family: "restores", shrinks: true }), undefined);
});

t.test("short histories of voids, gaps, tenants and format changes lost in a restore match the model", async (t) => {
  t.equal(await playLives({ seed: 1, count: RARE_LIVES, family: "rare", shrinks: true }), undefined);
});

t.test("histories of counters with letters match the reference model", async (t) => {
  t.equal(await playLives({ seed: 1, count: LETTER_LIVES, family: "letters", shrinks: true }), undefined);
});

t.test("no number that a reset skipped is issued after a change of the reset rule or scope", async (t) => {
  t.equal(await playLives({ seed: 1, count: RESET_LIVES, family: "resets", shrinks: true }), undefined);
});

t.test("no lost number is issued again once a lost change of format, reset rule or scope is redone", async (t) => {
  t.equal(await playLives({ seed: 1, count: REDONE_LIVES, family: "redone", shrinks: true }), undefined);
});

t.test("a chronological series keeps its numbers in date order when it reuses them", async (t) => {
  t.equal(await playLives({ seed: 1, count: ORDER_LIVES, family: "order", shrinks: true }), undefined);
});

t.test("a released run can be numbered again as far back as its series remembers", async (t) => {
  t.equal(await playLives({ seed: 1, count: BILLING_LIVES, family: "billing", shrinks: true }), undefined);
});

t.test("a site's key settles the numbers that were drawn for its site, and no others", async (t) => {
  t.equal(await playLives({ seed: 1, count: SITE_LIVES, family: "sites", shrinks: true }), undefined);
});

t.test("the generated histories cover every command and query, both directly and through REST", async (t) => {
  const wanted = [...Object.keys(COMMANDS), ...Object.keys(QUERY_JUDGES), "direct", "REST"];
  const missing = () => wanted.filter((name) => !produced.has(name));
  // The few lives above may lack a rare command by chance.
  for (let from = LIVES; from < LIVES_MAX && missing().length > 0; from += 10) {
    for (const family of ["general", "focused", "settings"] as const) {
      t.equal(await playLives({ seed: 1, from, count: 10, family, shrinks: true, onLife: note }), undefined);
    }
  }
  t.same(missing(), [], "generator.ts covers every command and query");
});

t.test("the generator covers every setting and country profile", async (t) => {
  const changes = [...FORMATS, ...CHANGES, ...PROFILED, ...SHARING, ...RANGE_LISTS];
  const known = new Set(changes.flatMap((change) => [...Object.keys(change), change.profile]));
  const missing = [...SETTING_NAMES, ...PROFILE_NAMES].filter((name) => !known.has(name));
  t.same(missing, [], "values.ts covers every setting and profile");
  t.same(Object.keys(PROFILES).sort(), [...PROFILE_NAMES].sort(), "the model has rules for every profile");
});
