import { story } from "./story.js";

story(
  "a new leader serves no reads until its term's first entry has committed",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  # Entry 2 is committed, but only node 1 knows.
  deliver 1 -> 2
  disk of 1 writes
  disk of 2 writes
  deliver 2 -> 1
  expect commit of 1 is 2
  1 crashes
  lose everything
  200 ms pass
  2 times out
  deliver 2 -> 3
  deliver 3 -> 2
  disk of 2 writes
  deliver 2 -> 3
  disk of 3 writes
  deliver 3 -> 2
  expect 2 leads term 2
  expect commit of 2 is 1
  # Reading at its commit index now would miss entry 2.
  2 reads early
  expect read early is waiting
  deliver among 2 3
  expect read early is ready at 3
  `,
);

story(
  "a leader that was deposed while paused serves no stale read",
  `
  3 nodes
  1 times out
  deliver everything
  lose everything
  # While node 1 is paused, node 2 wins term 2 and commits an entry.
  200 ms pass
  2 times out
  deliver among 2 3
  2 proposes a
  deliver among 2 3
  expect commit of 2 is 3
  lose everything
  # Node 1 resumes, and still thinks that it leads. Its read needs a majority's confirmation, and gets term 2 instead.
  1 reads stale
  expect 1 is leader
  expect read stale is waiting
  deliver everything
  expect read stale is refused
  expect 1 is follower
  `,
);

story(
  "heartbeat rounds that started before a read don't confirm it",
  `
  3 nodes
  1 times out
  deliver everything
  1 times out
  deliver 1 -> 2 3
  keep 2 -> 1 as older
  lose everything
  1 reads r
  deliver older
  expect read r is waiting
  deliver among 1 3
  expect read r is ready at 1
  `,
);

story(
  "a rejected request from an earlier term doesn't count as a read confirmation after the leader is re-elected",
  `
  3 nodes
  1 times out
  deliver everything
  # Each read starts a heartbeat round, so term 1 reaches a high round number. Its last request to node 2 is delayed.
  1 reads a
  deliver everything
  1 reads b
  deliver everything
  1 times out
  keep 1 -> 2 as delayed
  lose everything
  # Node 2 becomes a candidate in term 2, but its vote requests are lost.
  200 ms pass
  2 looks at the clock
  deliver 2 -> 3
  deliver 3 -> 2
  disk of 2 writes
  lose everything
  expect term of 2 is 2
  # Node 2 rejects the delayed request in term 2. That rejection is delayed too.
  deliver delayed
  expect 2 -> 1: conflict at 1, hint 0/0
  keep 2 -> 1 as refusal
  # Node 1 steps down, campaigns again, and wins term 2 with node 3's vote.
  1 looks at the clock
  expect 1 is follower
  1 times out
  deliver among 1 3
  expect 1 leads term 2
  # The rejection answers a request of term 1, so it must not confirm a read in term 2.
  deliver refusal
  1 reads c
  1 reads d
  expect read c is waiting
  deliver among 1 3
  expect read c is ready at 2
  `,
);

story(
  "if the heartbeats that confirm a read are lost, the read is retried with the next heartbeat",
  `
  3 nodes
  1 times out
  deliver everything
  1 reads r
  lose everything
  expect read r is waiting
  1 times out
  deliver everything
  expect read r is ready at 1
  `,
);
