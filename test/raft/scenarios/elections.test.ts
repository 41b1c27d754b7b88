import { story } from "./story.js";

story(
  "a node with a newer log but an older term learns the term from a PreVote rejection and wins",
  `
  3 nodes
  # Failed elections have taken nodes 2 and 3 to term 7. Only node 1, which is still in term 1, has entry 2.
  disk of 1: 1 1, term 1
  disk of 2: 1, term 7
  disk of 3: 1, term 7
  # Node 2's PreVote is rejected because its log is shorter, and node 1's because its term is lower.
  2 times out
  deliver 2 -> 1
  expect 1 -> 2: preVote no in term 1
  lose everything
  1 times out
  deliver 1 -> 2
  expect 2 -> 1: preVote no in term 7
  # The rejection tells node 1 about term 7. Once that is on its disk, it starts a PreVote for term 8.
  disk of 1 is stuck
  deliver 2 -> 1
  expect term of 1 is 7
  expect 1 is follower
  disk of 1 writes
  1 times out
  expect 1 is preCandidate
  expect 1 -> 2: preVote for term 8, log ends 2/1
  deliver everything
  expect 1 leads term 8
  expect disk of 2 is 1 1 8
  `,
);

story(
  "a node with a higher term makes the leader step down, and then rejoins as a follower",
  `
  3 nodes
  # Failed elections have taken node 3 to term 7. Nodes 1 and 2 elect a leader without it.
  disk of 1: 1 1, term 1
  disk of 2: 1 1, term 1
  disk of 3: 1 1, term 7
  1 times out
  deliver among 1 2
  expect 1 leads term 2
  lose everything
  # Node 3 gets a heartbeat of term 2. It rejects that with its own term, which makes the leader step down.
  1 times out
  deliver 1 -> 3
  expect term of 3 is 7
  expect 3 follows nobody
  expect 3 -> 1: conflict at 2, hint 0/0
  lose 1 -> 2
  deliver 3 -> 1
  expect 1 is follower
  expect term of 1 is 7
  # Node 2, which has all committed entries, wins the next election, and node 3 follows it.
  run 1000 ms
  expect 2 leads term 8
  expect 3 follows 2
  expect disk of 3 is 1 1 2 8
  `,
);

story(
  "a partitioned node's PreVotes change neither the leader nor the term",
  `
  3 nodes
  1 times out
  deliver everything
  lose everything
  run 2000 ms among 1 2
  3 times out
  expect 3 is preCandidate
  expect term of 3 is 1
  run 100 ms
  expect 1 leads term 1
  expect 3 follows 1
  `,
);

story(
  "when five nodes are connected in a chain, the middle node remains leader",
  `
  5 nodes
  connected: 1-2 2-3 3-4 4-5
  3 times out
  run 50 ms
  expect 3 leads term 1
  # Nodes 1 and 5 never hear from the leader, so they keep sending PreVotes. Their neighbours still have a leader and
  # reject them. The rejections tell nodes 1 and 5 the current term.
  run 5000 ms
  expect 3 leads term 1
  expect term of 1 is 1
  expect 5 follows nobody
  `,
);

story(
  "a leader at the end of a chain steps down, and a node that reaches a majority takes over",
  `
  5 nodes
  1 times out
  deliver everything
  expect 1 leads term 1
  connected: 1-2 2-3 3-4 4-5
  run 3000 ms
  # Node 4 reaches three of the five nodes, including itself. It takes over, and no further election follows.
  expect 4 leads term 2
  run 5000 ms
  expect 4 leads term 2
  `,
);

story(
  "an isolated leader steps down (CheckQuorum)",
  `
  3 nodes
  1 times out
  deliver everything
  run 500 ms among 1
  expect nobody leads
  expect 1 is preCandidate
  expect term of 1 is 1
  `,
);

story(
  "a follower's own stall doesn't cause it to start an election",
  `
  3 nodes
  1 times out
  deliver everything
  lose everything
  # Node 2 stalls for five seconds. When it resumes, its election timeout has long expired.
  run 5000 ms among 1 3
  2 was stalled itself
  2 looks at the clock
  expect 2 is follower
  expect term of 2 is 1
  run 200 ms
  expect 1 leads term 1
  `,
);

story(
  "a candidate steps down when it hears from the leader of its term",
  `
  3 nodes
  1 times out
  2 times out
  deliver 1 -> 3
  deliver 2 -> 3
  deliver 3 -> 1 2
  disk of 1 writes
  disk of 2 writes
  # Both nodes campaign in term 1. Node 3 votes for node 1, whose request arrives first.
  deliver 1 -> 3
  deliver 2 -> 3
  disk of 3 writes
  expect 3 -> 2: vote no in term 1
  deliver 3 -> 1
  expect 1 leads term 1
  expect 2 is candidate
  lose 3 -> 2
  deliver 1 -> 2
  expect 2 follows 1
  expect 2 voted for 2
  `,
);

story(
  "leadership transfer waits until the target has the whole log, and skips PreVote",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  lose 1 -> 2
  deliver among 1 3
  1 hands over to 2
  1 may not propose
  expect 1 -> 2: append nothing after 2/1, commit 2
  # Node 2 lacks entry 2, so the leader sends that first.
  deliver 1 -> 2
  deliver 2 -> 1
  deliver 1 -> 2
  deliver 2 -> 1
  deliver 1 -> 2
  disk of 2 writes
  expect term of 2 is 1
  deliver 2 -> 1
  expect 1 -> 2: stand now
  deliver everything
  expect 2 leads term 2
  expect 1 follows 2
  `,
);

story(
  "a leadership transfer whose message is lost times out, and the leader continues",
  `
  3 nodes
  1 times out
  deliver everything
  1 hands over to 2
  lose everything
  1 may not propose
  run 150 ms among 1 3
  expect 1 leads term 1
  1 proposes a
  deliver everything
  expect commit of 2 is 2
  `,
);

story(
  "a node with a live leader rejects PreVotes (§4.2.3)",
  `
  3 nodes
  1 times out
  deliver everything
  # Only node 3 misses the leader's heartbeats.
  run 105 ms among 1 2
  3 times out
  deliver 3 -> 2
  expect 2 -> 3: preVote no in term 1
  `,
);

story(
  "a delayed TimeoutNow makes a lagging node campaign, but it gets no votes",
  `
  3 nodes
  1 times out
  deliver everything
  1 hands over to 3
  keep 1 -> 3 as late
  # The TimeoutNow is delayed, so the transfer times out, and node 1 remains leader.
  run 150 ms among 1 2
  1 proposes a
  deliver among 1 2
  expect commit of 1 is 2
  lose everything
  deliver late
  expect 3 is candidate
  disk of 3 writes
  deliver 3 -> 2
  expect 2 -> 3: nothing
  disk of 2 writes
  # Node 2 refuses its vote, because node 3 lacks entry 2.
  expect 2 -> 3: vote no in term 2
  # Node 1 or 2 wins the next election, so entry 2 survives.
  run 600 ms
  expect disk of 3 is 1 1 3
  `,
);
