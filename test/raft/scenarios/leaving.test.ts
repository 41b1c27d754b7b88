import { story } from "./story.js";

story(
  "a leader that removes itself doesn't count itself, and transfers leadership once the removal commits (§4.2.2)",
  `
  3 nodes
  1 times out
  deliver everything
  1 removes 1
  expect members of 1 are 2v 3v
  expect 1 is leader
  disk of 1 writes
  1 proposes a
  deliver 1 -> 2
  disk of 2 writes
  deliver 2 -> 1
  # Node 1's own copy doesn't count, so the removal needs both node 2 and node 3.
  expect commit of 1 is 1
  deliver 1 -> 3
  disk of 3 writes
  deliver 3 -> 1
  expect commit of 1 is 2
  # Node 1 announces the commit, steps down, and tells node 2, which is up to date, to campaign.
  expect 1 is follower
  expect 1 -> 2: append nothing after 3/1, commit 2 | stand now
  deliver everything
  expect 2 leads term 2
  expect commit of 3 is 4
  run 300 ms
  expect 1 follows nobody
  expect term of 1 is 1
  `,
);

// Node 1 wins term 2 and commits its own removal. It then hands over, which is why node 2 ends up leading term 3.
story(
  "a removed leader of a two-node cluster campaigns until its removal has committed (§4.2.2)",
  `
  2 nodes
  1 times out
  deliver everything
  1 removes 1
  disk of 1 writes
  1 crashes
  lose everything
  1 restarts
  expect members of 1 are 2v
  # Node 2 hasn't seen the removal, so it needs node 1's vote. It doesn't get that, because its log is shorter.
  300 ms pass
  2 times out
  deliver among 1 2
  expect nobody leads
  # Node 1 campaigns although it is no longer a voter. Its own vote doesn't count, so it needs node 2's.
  1 times out
  deliver 1 -> 2
  deliver 2 -> 1
  expect 1 is candidate
  disk of 1 writes
  expect 1 is candidate
  deliver everything
  expect 2 leads term 3
  expect members of 2 are 2v
  # Node 1 now knows that its removal has committed, and never campaigns again.
  run 500 ms
  expect 1 is follower
  expect 2 leads term 3
  `,
);

story(
  "a removed server that doesn't know of its removal can't disrupt the cluster (§4.2.3)",
  `
  3 nodes
  1 times out
  deliver everything
  3 crashes
  1 removes 3
  run 400 ms among 1 2
  # The leader stopped replicating to node 3 two election timeouts after the removal committed.
  expect 1 replicates to 2
  3 restarts
  run 500 ms
  expect members of 3 are 1v 2v 3v
  expect 3 follows nobody
  expect term of 3 is 1
  expect 1 leads term 1
  `,
);

story(
  "a removed server learns of its removal and never campaigns again (§4.2.3)",
  `
  3 nodes
  1 times out
  deliver everything
  1 removes 3
  expect 1 replicates to 2 3
  deliver everything
  # The leader kept replicating to node 3 until node 3 knew that its removal had committed.
  expect commit of 3 is 2
  expect 1 replicates to 2
  run 500 ms among 3
  expect 3 is follower
  expect term of 3 is 1
  `,
);

story(
  "a removed server that is added again fetches a snapshot instead of replaying the entries it missed",
  `
  3 nodes
  1 times out
  deliver everything
  1 removes 3
  deliver everything
  1 proposes a
  deliver everything
  1 adds 3
  deliver among 1 2
  expect 1 serves 3 by snapshot
  expect 1 -> 3: fetch a snapshot to at least 4/1
  deliver everything
  expect log of 3 is [4/1]
  expect members of 3 are 1v 2v 3l
  `,
);

story(
  "a removed node's id can be reused with a new storage id, and replies from the old node don't count",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  deliver 1 -> 3
  disk of 3 writes
  keep 3 -> 1 as early
  1 removes 3
  deliver among 1 2
  run 300 ms among 1 2
  3 is wiped
  1 adds 3
  deliver among 1 2
  deliver early
  expect 1 knows 3 at 0
  deliver everything
  expect 1 knows 3 at 4
  `,
);
