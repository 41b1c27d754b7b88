import { story } from "./story.js";

story(
  "a leader rejects membership changes until an entry of its term has committed",
  `
  4 nodes and 1 learner
  1 times out
  deliver everything
  expect 1 leads term 1
  # Node 1 promotes node 5, but the entry reaches no other node.
  1 promotes 5
  lose everything
  expect members of 1 are 1v 2v 3v 4v 5v
  # Nodes 3 and 4 elect node 2 under the old configuration. Node 2 then tries to remove node 1.
  200 ms pass
  2 times out
  deliver 2 -> 3 4
  deliver 3 -> 2
  deliver 4 -> 2
  disk of 2 writes
  deliver 2 -> 3 4
  disk of 3 writes
  disk of 4 writes
  deliver 3 -> 2
  deliver 4 -> 2
  expect 2 leads term 2
  # If this were allowed, there would be two disjoint majorities: nodes 2 and 3 in node 2's new configuration, and nodes
  # 1, 4 and 5 in node 1's.
  2 may not remove 1: termNotOpen
  lose 2 -> 1 5
  deliver among 2 3 4
  expect commit of 2 is 2
  2 removes 1
  deliver among 2 3
  expect members of 3 are 2v 3v 4v 5l
  expect commit of 2 is 3
  lose everything
  # Node 4 hasn't seen the removal, but it has the first entry of term 2, so it won't vote for node 1.
  run 400 ms among 1 4 5
  expect 1 is follower
  expect members of 4 are 1v 2v 3v 4v 5l
  run 400 ms
  expect members of 4 are 2v 3v 4v 5l
  expect members of 5 are 2v 3v 4v 5l
  `,
);

story(
  "a configuration takes effect when it is appended, not when it is applied",
  `
  3 nodes and 1 learner
  1 times out
  deliver everything
  1 promotes 4
  expect members of 1 are 1v 2v 3v 4v
  # The promotion itself already needs three of the four voters to commit.
  deliver among 1 2
  expect members of 2 are 1v 2v 3v 4v
  expect commit of 1 is 1
  1 times out
  deliver among 1 2 4
  expect commit of 1 is 2
  `,
);

story(
  "truncating a configuration entry rolls it back, so a removed voter is a voter again",
  `
  3 nodes
  1 times out
  deliver everything
  1 removes 3
  expect members of 1 are 1v 2v
  lose everything
  # The removal reached no other node. Nodes 2 and 3 elect a new leader under the old configuration.
  200 ms pass
  2 times out
  deliver among 2 3
  expect 2 leads term 2
  lose everything
  2 times out
  deliver everything
  expect members of 1 are 1v 2v 3v
  expect log of 1 is 1 2
  # Node 1 treats node 3 as a voter again, so the two can elect a leader and commit without node 2.
  run 400 ms among 1 3
  expect members of 3 are 1v 2v 3v
  expect commit of 3 is 3
  `,
);

story(
  "a configuration entry that is truncated after a crash no longer takes effect",
  `
  3 nodes
  1 times out
  deliver everything
  1 removes 3
  disk of 1 writes
  1 crashes
  lose everything
  run 400 ms among 2 3
  1 restarts
  expect members of 1 are 1v 2v
  run 200 ms
  expect members of 1 are 1v 2v 3v
  `,
);

story(
  "a membership change waits until the previous one has committed (§4.1)",
  `
  5 nodes
  1 times out
  deliver everything
  1 removes 5
  1 may not remove 4: changeUnderway
  1 may not add 5: changeUnderway
  deliver everything
  1 removes 4
  deliver everything
  expect members of 2 are 1v 2v 3v
  1 may not remove 4: unknownMember
  1 may not promote 2: unchanged
  2 may not remove 3: notLeader
  `,
);

story(
  "a cluster grows from three to five voters and shrinks back, one at a time (§4.1)",
  `
  3 nodes and 2 spares
  1 times out
  deliver everything
  1 adds 4
  run 60 ms
  1 promotes 4
  run 60 ms
  1 adds 5
  run 60 ms
  1 promotes 5
  run 60 ms
  expect members of 5 are 1v 2v 3v 4v 5v
  # Two of five fail, and the others go on.
  2 crashes
  3 crashes
  1 proposes a
  run 60 ms
  expect commit of 5 is 6
  2 restarts
  3 restarts
  run 200 ms
  1 removes 3
  run 60 ms
  1 removes 2
  run 60 ms
  expect members of 4 are 1v 4v 5v
  `,
);

story(
  "a membership change is rejected if the new configuration has no responsive majority",
  `
  3 nodes
  1 times out
  deliver everything
  3 crashes
  run 150 ms
  expect 1 leads term 1
  1 may not remove 2: quorumAtRisk
  1 removes 3
  run 60 ms
  expect commit of 1 is 2
  expect members of 2 are 1v 2v
  `,
);

story(
  "a new leader doesn't count voters as healthy until they have replied (seed 401464)",
  `
  3 nodes
  1 times out
  deliver everything
  # Node 3 fails permanently. Node 1, which is about to be removed, hands over to node 2.
  3 crashes
  run 150 ms
  1 hands over to 2
  deliver everything
  expect 2 leads term 2
  # Node 2 has led for less than an election timeout, so it can't know yet that node 3 is down. It must still refuse:
  # the remaining voters, 2 and 3, could never commit anything.
  2 may not remove 1: quorumAtRisk
  run 60 ms
  2 may not remove 1: quorumAtRisk
  `,
);

story(
  "a membership change is rejected during a leadership transfer",
  `
  3 nodes
  1 times out
  deliver everything
  1 hands over to 2
  1 may not remove 3: transferring
  deliver everything
  expect 2 leads term 2
  `,
);

story(
  "a new learner waits for its addition to commit, fetches a snapshot, and is promoted once caught up (§4.2.1)",
  `
  3 nodes and 1 spare
  1 times out
  deliver everything
  1 proposes a
  deliver everything
  1 adds 4
  # The leader offers no snapshot yet, because none can include node 4's addition until that has committed.
  expect 1 replicates to 2 3 4
  expect 1 -> 4: nothing
  deliver among 1 2 3
  expect 1 -> 4: fetch a snapshot to at least 3/1
  1 may not promote 4: notCaughtUp
  deliver 1 -> 4
  expect 4 wants a snapshot from 1 to 3
  # Once the term is on its disk, node 4 replies that it is fetching. That shows it is alive, but not caught up.
  disk of 4 writes
  deliver 4 -> 1
  expect 1 serves 4 by snapshot
  4 begins to fetch
  1 proposes b
  deliver among 1 2 3
  4 installs
  disk of 4 writes
  expect log of 4 is [3/1]
  expect 4 has applied 3
  expect 4 -> 1: match 3
  deliver among 1 4
  expect 1 serves 4 by replicate
  expect 1 knows 4 at 4
  1 promotes 4
  deliver everything
  expect members of 4 are 1v 2v 3v 4v
  `,
);

story(
  "an unresponsive learner is not promoted, even if its log is complete (§4.2.1)",
  `
  3 nodes and 1 learner
  1 times out
  deliver everything
  expect 1 knows 4 at 1
  4 crashes
  run 150 ms
  1 may not promote 4: notCaughtUp
  `,
);

story(
  "learners don't campaign, don't count towards a majority, and can't be the target of a leadership transfer",
  `
  3 nodes and 1 learner
  1 times out
  deliver everything
  1 may not hand over to 4
  1 proposes a
  deliver among 1 4
  expect 1 knows 4 at 2
  expect commit of 1 is 1
  # Nodes 1 and 4 are cut off. The learner isn't enough to keep node 1 in office, and never campaigns itself.
  lose everything
  run 500 ms among 1 4
  expect 4 is follower
  expect term of 4 is 1
  expect nobody leads
  `,
);

story(
  "a learner grants votes, because the candidate may already know of its promotion (§4.2.2)",
  `
  2 nodes and 1 learner
  1 times out
  deliver everything
  1 promotes 3
  # The promotion reaches node 2 but not node 3 itself. Then node 1 crashes.
  deliver 1 -> 2
  disk of 2 writes
  1 crashes
  lose everything
  300 ms pass
  2 times out
  deliver among 2 3
  # Node 2 wins with the vote of node 3, which still considered itself a learner.
  expect 2 leads term 2
  expect members of 3 are 1v 2v 3v
  `,
);
