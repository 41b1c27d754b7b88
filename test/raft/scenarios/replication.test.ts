import { story } from "./story.js";

story(
  "a heartbeat reply only acknowledges the verified prefix, not a divergent tail",
  `
  3 nodes
  disk of 1: 1 2
  disk of 2: 1 2
  # Node 3 has two entries of term 1 that no other node has.
  disk of 3: 1 1 1, term 2
  1 times out
  deliver among 1 2
  expect 1 leads term 3
  # A heartbeat is the first message from the new leader that reaches node 3.
  lose everything
  1 times out
  deliver 1 -> 3
  disk of 3 writes
  expect 3 -> 1: conflict at 2, hint 2/1
  deliver 3 -> 1
  expect 1 -> 3: append nothing after 1/1, commit 3
  deliver 1 -> 3
  # Only the first of node 3's three entries is known to match, so it acknowledges and commits only that one.
  expect log of 3 is 1 1 1
  expect 3 -> 1: match 1
  expect commit of 3 is 1
  deliver 3 -> 1
  expect 1 knows 3 at 1
  deliver everything
  expect disk of 3 is 1 2 3
  `,
);

story(
  "a stale append rejection doesn't move a follower's progress back",
  `
  3 nodes
  disk of 1: 1 1 1
  disk of 2: 1 1 1
  disk of 3: 1
  1 times out
  deliver among 1 2
  expect 1 leads term 2
  lose everything
  1 times out
  deliver 1 -> 3
  disk of 3 writes
  expect 3 -> 1: conflict at 3, hint 1/1
  keep 3 -> 1 as refusal
  deliver refusal
  deliver everything
  expect 1 knows 3 at 4
  # The same refusal arrives again, much later.
  1 proposes a
  deliver everything
  expect 1 knows 3 at 5
  deliver refusal
  expect 1 knows 3 at 5
  expect 1 -> 3: nothing
  `,
);

story(
  "a stale acknowledgement doesn't change a follower's progress",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  deliver 1 -> 2
  disk of 2 writes
  keep 2 -> 1 as early
  1 proposes b
  deliver everything
  expect 1 knows 2 at 3
  deliver early
  expect 1 knows 2 at 3
  1 proposes c
  expect 1 -> 2: append 4/1 after 3/1, commit 3
  `,
);

story(
  "a delayed append with a matching prefix doesn't truncate later entries",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  keep 1 -> 2 as delayed
  deliver delayed
  1 proposes b
  1 proposes c
  deliver 1 -> 2
  disk of 1 writes
  disk of 1 writes
  disk of 2 writes
  disk of 2 writes
  expect disk of 2 is 1 1 1 1
  # Node 1 commits b and c, which only node 2 has acknowledged. Node 2 doesn't learn of the commit.
  deliver 2 -> 1
  expect commit of 1 is 4
  expect commit of 2 is 1
  lose everything
  # The first append arrives again. Node 2 must keep the later entries, even though it thinks they are uncommitted.
  deliver delayed
  expect log of 2 is 1 1 1 1
  expect durable of 2 is 4
  # Node 1 crashes. The next leader must have every entry that node 1 committed.
  1 crashes
  200 ms pass
  2 times out
  deliver everything
  expect 2 leads term 2
  expect disk of 3 is 1 1 1 1 2
  `,
);

story(
  "the next heartbeat detects a lost append, which is then resent",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  lose 1 -> 2
  1 proposes b
  # Node 2 rejects the append of b, because it lacks the entry before it.
  deliver 1 -> 2
  expect 2 -> 1: conflict at 2, hint 1/1
  lose 2 -> 1
  1 times out
  deliver 1 -> 2
  deliver everything
  expect disk of 2 is 1 1 1
  `,
);

story(
  "when lost acknowledgements leave the in-flight window full, a heartbeat reply reopens it",
  `
  3 nodes
  requests carry 1 entry
  1 times out
  deliver everything
  disk of 3 is stuck
  1 proposes a
  1 proposes b
  1 proposes c
  1 proposes d
  1 proposes e
  # Four requests are in flight, the fifth entry waits.
  deliver 1 -> 2
  disk of 2 writes
  disk of 2 writes
  expect log of 2 is 1 1 1 1 1
  lose everything
  1 times out
  deliver 1 -> 2
  expect 2 -> 1: match 5
  deliver 2 -> 1
  expect 1 -> 2: append 6/1 after 5/1, commit 1
  `,
);

story(
  "after two competing bootstraps, the winning configuration entry replaces the truncated one",
  `
  3 nodes, not founded
  # Node 1 is elected first. Its first entry sets the cluster id, but reaches no other node.
  1 times out
  deliver 1 -> 3
  deliver 3 -> 1
  disk of 1 writes
  deliver 1 -> 3
  disk of 3 writes
  deliver 3 -> 1
  expect 1 leads term 1
  expect cluster of 1 is founded by 1
  disk of 1 writes
  expect disk of 1 is 1
  lose everything
  # Node 2 is elected next, and its entry with a different cluster id commits.
  300 ms pass
  2 times out
  deliver among 2 3
  2 times out
  deliver among 2 3
  expect 2 leads term 2
  expect commit of 2 is 1
  lose everything
  2 times out
  deliver everything
  expect disk of 1 is 2
  expect cluster of 1 is founded by 2
  `,
);
