import type { Test } from "tap";
import { playHistory } from "./run.js";

interface Seeds {
  readonly nodes: 1 | 3;
  readonly first: number;
  readonly last: number;
}

/** Adds a test that plays the history of each seed. */
export function testRandomHistories(t: Test, { nodes, first, last }: Seeds): void {
  t.test(
    `the documented guarantees hold in operator histories ${first} to ${last} with ${nodes} node(s)`,
    async (t) => {
      const failures: string[] = [];
      for (let seed = first; seed <= last; seed++) {
        const { failure } = await playHistory({ seed, nodes });
        if (failure !== undefined) failures.push(`seed ${seed}: ${failure}`);
      }
      t.same(failures, []);
    },
  );
}
