import { story } from "./story.js";

story(
  "a node with a newer log but an older term learns the term from a PreVote rejection and wins",
  `
  3 nodes
  # Nodes 2 and 3 are terms ahead by elections that nobody won. Node 1 alone has entry 2.
  disk of 1: 1 1, term 1
  disk of 2: 1, term 7
  disk of 3: 1, term 7
  # Their PreVotes are refused for their logs, its own for its term.
  2 times out
  deliver 2 -> 1
  expect 1 -> 2: preVote no in term 1
  lose everything
  1 times out
  deliver 1 -> 2
  expect 2 -> 1: preVote no in term 7
  # The refusal carries the term: node 1 asks again, now for term 8, as soon as it has that on its disk.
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
  # Node 3 is terms ahead by elections that nobody won. The others lead and follow without it.
  disk of 1: 1 1, term 1
  disk of 2: 1 1, term 1
  disk of 3: 1 1, term 7
  1 times out
  deliver among 1 2
  expect 1 leads term 2
  lose everything
  # It is reached by a heartbeat, which is none of a leader of its term. It says so, and the leader steps down.
  1 times out
  deliver 1 -> 3
  expect term of 3 is 7
  expect 3 follows nobody
  expect 3 -> 1: conflict at 2, hint 0/0
  lose 1 -> 2
  deliver 3 -> 1
  expect 1 is follower
  expect term of 1 is 7
  # From then on the term is everybody's. Node 2 holds what had committed and leads it; node 3 follows.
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
  # Nodes 1 and 5 never hear the leader. They ask for PreVotes for ever; their only neighbours trust it, and
  # by refusing teach them the term.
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
  # Whoever reaches three of five keeps leading: one change of leader and no storm.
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
  # Node 2 stands still for five seconds, and finds its timer long past.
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
  # Both stand in term 1; node 3 votes once.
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
  # Node 2 lags: it is brought up to date first.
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
  # Node 3 alone misses the leader's requests.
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
  # The transfer ends without it, and the leader goes on.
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
  # Its log lacks entry 2.
  expect 2 -> 3: vote no in term 2
  # One of the two with the whole log leads next; entry 2 stays.
  run 600 ms
  expect disk of 3 is 1 1 3
  `,
);
