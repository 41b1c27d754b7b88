import type { Mutant } from "./mutant.js";

/** Deliberate bugs in membership changes, snapshots and compaction, which the simulator must detect. */
export const CLUSTER_MUTANTS: readonly Mutant[] = [
  {
    bug: "12",
    name: "a membership change before an entry of the term has committed",
    patches: [
      {
        file: "src/raft/core/membership.js",
        find: 'if (state.commitIndex < role.openingIndex)\n        return reject("termNotOpen");',
        replace: "",
      },
    ],
  },
  {
    bug: "12b",
    name: "a membership change while another has not committed",
    patches: [
      {
        file: "src/raft/core/membership.js",
        find: 'if (role.changeIndex !== undefined)\n        return reject("changeUnderway");',
        replace: "",
      },
    ],
  },
  {
    bug: "13a",
    name: "a configuration takes effect on commit instead of on append",
    patches: [
      {
        file: "src/raft/core/leader.js",
        find: "const matches = log.voters.map((id)",
        replace:
          'const matches = log.configurationAt(state.commitIndex).members.filter(({ kind }) => kind === "voter").map(({ id }) => id).map((id)',
      },
      {
        file: "src/raft/core/election.js",
        find: "tally(state.log.voters, votes)",
        replace:
          'tally(state.log.configurationAt(state.commitIndex).members.filter(({ kind }) => kind === "voter").map(({ id }) => id), votes)',
      },
    ],
  },
  {
    bug: "13b",
    name: "a configuration is not rolled back when its entry is truncated",
    patches: [
      { file: "src/raft/core/log.js", find: "while (this.#newest.index >= index) {", replace: "while (false) {" },
    ],
  },
  {
    bug: "14",
    name: "a snapshot keeps the tail of a divergent log",
    patches: [
      {
        file: "src/raft/core/snapshots.js",
        find: "const keepsTail = state.log.term(position.index) === position.term;",
        replace: "const keepsTail = state.log.lastIndex >= position.index;",
      },
    ],
  },
  {
    bug: "17a",
    name: "a snapshot is installed without its session table",
    patches: [
      {
        file: "src/raft/state-machine/replicated-state.js",
        find: "this.#recalled = undefined;\n        for (const machine of this.#machines.values())\n            machine.reload();",
        replace:
          "this.#recalled = undefined;\n        this.#header.sessions.closeNonMembers([]);\n        for (const machine of this.#machines.values())\n            machine.reload();",
      },
    ],
  },
  {
    bug: "17b",
    name: "a snapshot omits the rows of idempotency keys",
    patches: [
      {
        file: "src/raft/storage/state/store.js",
        find: "for (const { key, value } of rows) {",
        replace: 'for (const { key, value } of rows.filter((row) => !row.key.startsWith("m1/k/"))) {',
      },
    ],
  },
  {
    bug: "17c",
    name: "a snapshot is installed without its lastApplied",
    patches: [
      {
        file: "src/raft/state-machine/replicated-state.js",
        find: "this.#recalled = undefined;\n        for (const machine of this.#machines.values())\n            machine.reload();",
        replace:
          "this.#recalled = undefined;\n        this.#header.applied = { ...this.#header.applied, index: this.#header.applied.index - 1 };\n        for (const machine of this.#machines.values())\n            machine.reload();",
      },
      {
        file: "src/raft/replica/snapshots/snapshots.js",
        find: 'invariant(index === position.index && term === position.term, "a snapshot\'s applied position must match its header");',
        replace: "",
      },
    ],
  },
  {
    bug: "17d",
    name: "state machine caches survive a snapshot install",
    patches: [
      {
        file: "src/raft/state-machine/replicated-state.js",
        find: "for (const machine of this.#machines.values())\n            machine.reload();",
        replace: "",
      },
    ],
  },
  {
    bug: "learners",
    name: "learners count",
    patches: [
      {
        file: "src/raft/core/quorum.js",
        find: 'configuration.members.filter((member) => member.kind === "voter").map',
        replace: "configuration.members.map",
      },
    ],
  },
  {
    bug: "removed leader",
    name: "a removed leader still counts itself",
    patches: [
      {
        file: "src/raft/core/leader.js",
        find: "const reached = majorityReached(matches);",
        replace:
          "if (!log.voters.includes(options.id))\n        matches.push(state.durableIndex, state.durableIndex);\n    const reached = majorityReached(matches);",
      },
    ],
  },
  {
    bug: "wiped voter",
    name: "any node with a member's id counts, even a wiped one",
    patches: [
      {
        file: "src/raft/replica/membership/identities.js",
        find: "if (candidate !== undefined && isMemberStore(candidate, this.#options.self))",
        replace: "if (candidate !== undefined)",
      },
      {
        file: "src/raft/replica/membership/identities.js",
        find: 'if (isMemberStore(configuration, this.#options.self))\n            return { kind: "member", configuration };\n        if (!isDisplaced',
        replace:
          'if (configuration.members.some(({ id }) => id === this.#options.self.nodeId))\n            return { kind: "member", configuration };\n        if (!isDisplaced',
      },
      {
        file: "src/raft/replica/membership/identities.js",
        find: "if (isMemberStore(this.#configuration, hello))\n            return true;",
        replace: "if (this.#configuration.members.some(({ id }) => id === peer))\n            return true;",
      },
      {
        file: "src/raft/replica/membership/identities.js",
        find: "return hello === undefined || !(isDisplaced(this.#configuration, hello) || this.#isOutdated(hello));",
        replace: "return true;",
      },
    ],
  },
  {
    bug: "closed session",
    name: "a session stays open after its store is removed",
    patches: [
      {
        file: "src/raft/state-machine/replicated-state.js",
        find: "this.#header.sessions.closeNonMembers(configuration.members);",
        replace: "",
      },
    ],
  },
  {
    bug: "replay",
    name: "a joining node replays the log from before it was added",
    patches: [
      {
        file: "src/raft/core/leader.js",
        find: "progress.nextIndex <= log.base.index || progress.nextIndex <= progress.joinedIndex",
        replace: "progress.nextIndex <= log.base.index",
      },
    ],
  },
  {
    bug: "early cut",
    name: "the log is compacted past the last flush",
    patches: [
      {
        file: "src/raft/replica/storage/log.js",
        find: "compactIfDue(core, flushedIndex, now, pins) {",
        replace: "compactIfDue(core, flushedIndex, now, pins) {\n        flushedIndex = core.applicableIndex;",
      },
    ],
  },
  {
    bug: "early adopt",
    name: "a new state is adopted before the log records it",
    patches: [
      {
        file: "src/raft/replica/snapshots/snapshots.js",
        find: "this.#pendingInstall = { snapshot, done };",
        replace: "this.#adopt({ snapshot, done });",
      },
    ],
  },
  {
    bug: "old generation",
    name: "the log doesn't record the new state generation",
    patches: [
      {
        file: "src/raft/storage/log/store.js",
        find: "const generation = stateGeneration ?? base.stateGeneration;",
        replace: "const generation = base.stateGeneration;",
      },
    ],
  },
  {
    bug: "half snapshot",
    name: "a truncated snapshot is accepted as complete",
    patches: [
      {
        file: "src/raft/replica/snapshots/fetcher.js",
        find: "if (failure !== undefined)\n            this.#fail(failure.message);\n        else if (!this.#decoder.isComplete || header === undefined)",
        replace: "if (header === undefined)",
      },
    ],
  },
  {
    bug: "administration",
    name: "the leader never starts requested membership changes",
    patches: [
      { file: "src/raft/replica/replica.js", find: "membership.changes.request(request, done);", replace: "done;" },
    ],
  },
];
