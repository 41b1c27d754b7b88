import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { root } from "../docs/page.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { Terminal } from "./terminal.js";

// Tests the decisions of recover.sh against a fake kubectl, because each case would take minutes to set up in
// Kubernetes. test/deploy/kubernetes/page.ts runs the script in a real cluster.

const RECOVER = "cluster/kubernetes/recover.sh folio --safety-distance 10 --timeout 0";
/** What the fake kubectl reports. Each entry becomes a file that it reads. */
const DEFAULTS = {
  replicas: "3",
  code: "0",
  annotation: "",
  deleting: "",
  stuck: "",
  unmountable: "",
  learners: "",
  warning: "",
  /** A pod's phase, whether it has started, and its restarts: one line for each look. Then the pods are ready. */
  starts: "",
};

/** The output of `folio recover` for a volume whose log ends at this term and index. */
const log = (term: number, index: number, { cluster = "aa", isSuspect = false, others = "" } = {}) =>
  `@log cluster=${cluster} kind=voter term=${term} index=${index} suspect=${isSuspect} others=${others}\n` +
  `log ends at entry ${index} of term ${term}; newest term known: 9\n`;
const DAMAGED = "@failed other proven=true\nfolio: damaged\n";

/** Fakes a Helm release. @param volumes what `folio recover` prints about the volumes of nodes 1, 2, … */
function release(t: Test, volumes: readonly string[], state: Partial<typeof DEFAULTS> = {}) {
  const folder = temporaryFolder(t);
  symlinkSync(join(root, "cluster"), join(folder, "cluster"));
  symlinkSync(join(root, "test/deploy/kubernetes/fake-kubectl.sh"), join(folder, "kubectl"));
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
  for (const [name, text] of Object.entries({ ...DEFAULTS, ...state })) write(name, text);
  for (const [place, text] of volumes.entries()) write(`survey-${place + 1}`, text);
  const run = async (line = RECOVER, answer = "yes") => {
    write("changes", "");
    const result = await new Terminal(t, folder, "PATH=$PWD:$PATH").attempt(line, `${answer}\n`);
    return { ...result, changes: readFileSync(join(folder, "changes"), "utf8").split("\n").filter(Boolean) };
  };
  return { run, write, lock: join(folder, "lock") };
}

t.test("recover.sh takes the current cluster's newest log, and moves all other data aside", async (t) => {
  const { run } = release(t, [log(2, 900), log(10, 100), log(10, 99), log(50, 5000, { cluster: "bb" }), log(1, 10)]);
  // The fake records each change: "scale N" sets the number of pods, "recover N" recovers node N's volume, and "aside
  // N" moves its data aside.
  const changes = ["scale 0", "recover 2", "aside 1", "aside 3", "aside 4", "aside 5", "scale 3"];
  t.match(await run(), { code: 0, changes });
  t.equal((await run(`${RECOVER} folio-3`)).changes[1], "recover 3", "a named pod is taken instead");
  const suspect = release(t, [log(2, 20, { isSuspect: true }), log(2, 10), DAMAGED]);
  t.equal((await suspect.run()).changes[1], "recover 2", "suspect and damaged data are passed over");
});

t.test("recover.sh decides by the data, whatever the sentences say", async (t) => {
  const misleading = "folio: it is in use, may issue duplicate numbers, so unset BACKUP_TO\n";
  const data = (term: number, index: number, isSuspect = false, cluster = "aa") =>
    log(term, index, { cluster, isSuspect }) + misleading;
  const volumes = [data(11, 1, true), data(10, 99), data(10, 100), data(50, 1, false, "bb"), DAMAGED];
  t.equal((await release(t, volumes).run()).changes[1], "recover 3");
  for (const [survey, output] of [
    ["@failed in-use\nBlah\n", /still uses data-folio-2/],
    ["@failed archive\nBlah\n", /archive can't be read.*Node 2 Blah/],
    ["@failed other\nBlah\n", /data-folio-2 could not be read/],
    ["folio: a warning\nwas killed or did not start\n", /data-folio-2 could not be read/],
  ] as const) {
    t.match(await release(t, [data(1, 1), survey]).run(), { code: 2, changes: ["scale 0", "scale 3"], output });
  }
});

t.test("recover.sh only goes on without an unreadable volume if another pod is named", async (t) => {
  const { run } = release(t, [log(2, 10), "@unreadable\nfolio: No space left on device\n"]);
  const output = /data-folio-2 could not be read.*No space left.*name the node.*delete pvc\/data-folio-2/s;
  for (const line of [RECOVER, `${RECOVER} folio-2`])
    t.match(await run(line), { code: 2, changes: ["scale 0", "scale 3"], output });
  t.match(await run(`${RECOVER} folio-1`), { code: 0, changes: ["scale 0", "recover 1", "aside 2", "scale 3"] });
});

t.test("the preview warns if a majority still has its data, and suggests backing up a learner", async (t) => {
  const first = log(2, 10, { others: "2,3,10000" });
  const { output } = await release(t, [first, log(2, 9)], { learners: "folio-learner-a" }).run(RECOVER, "no");
  t.match(output, /majority of the voters still has its data.*exec folio-learner-a -- folio backup.*Type "yes"/s);
  t.notMatch((await release(t, [first, "", "", log(1, 5)]).run(RECOVER, "no")).output, "Warning");
});

t.test("the list of what may be lost is shown once, with or without --yes", async (t) => {
  const { run } = release(t, [`${log(2, 10)}What may be lost:\n- entry 11\n`], { warning: "a later warning\n" });
  for (const line of [RECOVER, `${RECOVER} --yes`]) {
    const { code, output } = await run(line);
    t.equal(code, 0);
    t.same(output.match(/What may be lost|entry 11|a later warning/g), [
      "What may be lost",
      "entry 11",
      "a later warning",
    ]);
  }
});

t.test("when in doubt, recover.sh changes no data and starts the nodes again", async (t) => {
  const one = log(2, 10);
  const cases = [
    [
      /folio-2 on the machine b.*Don't force-delete.*switched off.*out-of-service/s,
      [one],
      { stuck: "folio-2 on the machine b" },
    ],
    [/six minutes.*wait.*out-of-service.*Only if.*delete pvc\/data-folio-2/s, [one, one], { unmountable: "2" }],
    [/still uses data-folio-2/, [one, "@failed in-use\n"]],
    [/data-folio-2 could not be read/, [one, "was killed or did not start\n"]],
    [/archive can't be read/, [one, "@failed archive\n"]],
    [/different clusters/, [one, log(3, 20, { cluster: "bb" })]],
    [/no usable data/, ["", "", "", one]],
    [/folio-4, but statefulset\/folio has only 3 pods/, [one, "", "", log(2, 11)]],
  ] as const;
  const unchanged = { code: 2, changes: ["scale 0", "scale 3"] };
  for (const [output, volumes, state] of cases)
    t.match(await release(t, volumes, state).run(), { ...unchanged, output });
  t.match(await release(t, [one]).run(RECOVER, "no"), { ...unchanged, output: "Nothing was recovered" });
});

t.test(
  "recover.sh stops no pod if its options are invalid, it is already running, or a volume is being deleted",
  async (t) => {
    const { run, write, lock } = release(t, [log(2, 10)]);
    t.match(await run("cluster/kubernetes/recover.sh folio"), {
      code: 2,
      changes: [],
      output: "add --safety-distance",
    });
    t.match(await run(`${RECOVER} --safety-distance=auto`), {
      code: 2,
      changes: [],
      output: "expected a whole number",
    });
    mkdirSync(lock);
    t.match(await run(), { code: 4, changes: [], output: "another recovery" });
    t.ok(existsSync(lock), "the other run keeps its lock");
    write("deleting", "data-folio-1 2026-01-01T00:00:00Z\n");
    t.match(await run(), { code: 2, changes: [], output: "data-folio-1 is being deleted" });
  },
);

t.test("after a failure halfway, the nodes stay stopped until the printed command has finished", async (t) => {
  const { run, write } = release(t, [log(2, 9), log(2, 10)], { code: "1", replicas: "5" });
  const failed = await run();
  t.match(failed, { code: 1, changes: ["scale 0", "recover 2"] });
  write("code", "0");
  write("survey-2", log(3, 11, { cluster: "bb" }));
  const resume = failed.output.split("and run: ").at(-1);
  t.match(await run(resume, "no"), { code: 2, changes: ["scale 0"] });
  t.match(await run(resume), { code: 0, changes: ["scale 0", "recover 2", "aside 1", "scale 5"] });
});

t.test("recover.sh checks --id-distance, and passes it on", async (t) => {
  const { run } = release(t, [log(2, 10)]);
  t.equal((await run(`${RECOVER} --id-distance 500`)).changes[1], "recover, skipping 500 ids");
  t.match(await run(`${RECOVER} --id-distance=many`), { code: 2, changes: [], output: "expected a whole number" });
});

t.test("recover.sh waits beyond its timeout for a node that verifies its files, and for no other", async (t) => {
  const run = (...states: string[]) => release(t, [log(2, 10)], { starts: `${states.join("\n")}\n` }).run();
  t.match(await run("Running false 0", "Running true 0"), { code: 0, output: /still starting.*is recovered/s });
  for (const state of ["Running false 1", "Running true 0", "Pending false 0"])
    t.match(await run(state), { code: 1, output: /the nodes aren't ready/ }, state);
});
