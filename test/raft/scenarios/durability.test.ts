import { story } from "./story.js";

story(
  "term and vote are written atomically, so a crash keeps both or neither",
  `
  3 nodes
  disk of 2: 1 1, term 4, vote for 3
  disk of 1: 1 1, term 4
  1 times out
  deliver among 1
  deliver 1 -> 2
  deliver 2 -> 1
  disk of 1 writes
  deliver 1 -> 2
  # Node 2's new term and its vote for node 1 are in a single write, which the crash loses. The simulated disk is always
  # atomic; test/raft/storage checks that the real log store is too.
  expect term of 2 is 5
  expect disk of 2 holds term 4 and vote for 3
  2 crashes
  expect disk of 2 holds term 4 and vote for 3
  2 restarts
  # Node 1 campaigns again, now for term 6. This time, node 2's write completes before it crashes.
  300 ms pass
  1 times out
  deliver 1 -> 2
  deliver 2 -> 1
  disk of 1 writes
  deliver 1 -> 2
  2 crashes, its write done
  expect disk of 2 holds term 6 and vote for 1
  2 restarts
  expect 2 voted for 1
  `,
);

story(
  "a candidate that steps down to follow a leader doesn't vote again in that term",
  `
  5 nodes
  # Nodes 1, 2 and 3 campaign in term 1, and each votes for itself. Nodes 4 and 5 vote for node 1.
  1 times out
  2 times out
  3 times out
  deliver 1 -> 4 5
  deliver 2 -> 4 5
  deliver 3 -> 4 5
  deliver 4 -> 1 2 3
  deliver 5 -> 1 2 3
  lose 3 -> 2
  disk of 1 writes
  disk of 2 writes
  disk of 3 writes
  keep 3 -> 2 as request
  deliver 1 -> 4 5
  disk of 4 writes
  disk of 5 writes
  deliver 4 -> 1
  deliver 5 -> 1
  expect 1 leads term 1
  # Node 2 gets a heartbeat from the leader of its own term, and becomes a follower.
  lose everything
  expect 2 is candidate
  1 times out
  deliver 1 -> 2
  expect 2 follows 1
  expect term of 2 is 1
  2 crashes, its write done
  2 restarts
  expect 2 follows nobody
  # Node 3's delayed vote request arrives. Node 2 has already voted in this term, for itself.
  deliver request
  expect 2 -> 3: vote no in term 1
  expect 2 voted for 2
  expect disk of 2 holds term 1 and vote for 2
  `,
);

story(
  "a leader that steps down doesn't vote again in the same term",
  `
  3 nodes
  # Nodes 1 and 2 campaign in term 1, and node 1 wins. Node 2's vote request to node 1 is delayed.
  1 times out
  2 times out
  deliver 1 -> 3
  deliver 2 -> 3
  deliver 3 -> 1 2
  lose 2 -> 1
  disk of 1 writes
  disk of 2 writes
  keep 2 -> 1 as request
  deliver 1 -> 3
  disk of 3 writes
  deliver 3 -> 1
  expect 1 leads term 1
  disk of 1 writes
  lose everything
  # Node 1 no longer hears from a majority, so it steps down.
  300 ms pass
  1 looks at the clock
  expect 1 is follower
  expect 1 follows nobody
  expect term of 1 is 1
  # Node 2 is still a candidate of that term.
  expect 2 is candidate
  deliver request
  expect 1 -> 2: vote no in term 1
  expect 1 voted for 1
  expect disk of 1 holds term 1 and vote for 1
  `,
);

story(
  "a vote reply is only sent once the vote is durable",
  `
  3 nodes
  1 times out
  deliver 1 -> 2
  expect 2 -> 1: preVote yes in term 1
  deliver 2 -> 1
  # The candidate only requests votes once its own vote is on disk.
  expect 1 is candidate
  lose 1 -> 3
  expect 1 -> 2: nothing
  disk of 1 writes
  expect 1 -> 2: vote for term 1, log ends 0/0
  deliver 1 -> 2
  expect 2 voted for 1
  expect 2 -> 1: nothing
  disk of 2 writes
  expect 2 -> 1: vote yes in term 1
  `,
);

story(
  "an append is acknowledged only once it is durable, but a heartbeat is acknowledged immediately",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  deliver 1 -> 2
  expect log of 2 is 1 1
  expect disk of 2 is 1
  expect 2 -> 1: nothing
  # Node 2 is still writing entry 2. It answers a heartbeat anyway, so that the leader knows that it is alive.
  1 times out
  deliver 1 -> 2
  expect 2 -> 1: match 1
  deliver 2 -> 1
  expect 1 knows 2 at 1
  disk of 2 writes
  expect 2 -> 1: match 2
  `,
);

story(
  "a reply that waits for a write is dropped if the term changes meanwhile",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  deliver 1 -> 2 3
  disk of 3 writes
  lose everything
  # While node 2 is writing entry 2 of term 1, node 3 wins the PreVote and requests votes for term 2.
  200 ms pass
  3 times out
  deliver 3 -> 2
  deliver 2 -> 3
  disk of 3 writes
  deliver 3 -> 2
  expect term of 2 is 2
  # The write completes. Its acknowledgement was meant for the leader of term 1, so node 2 drops it.
  disk of 2 writes
  expect 2 -> 1: nothing
  expect durable of 2 is 2
  # The vote of term 2 waits for the next write.
  expect 2 -> 3: nothing
  disk of 2 writes
  expect 2 -> 3: vote yes in term 2
  `,
);

story(
  "a deposed leader with a write in flight doesn't reply to the new leader until the new term is durable",
  `
  3 nodes
  1 times out
  deliver everything
  # Node 1 starts writing entry 2 of term 1, which no other node receives.
  1 proposes a
  lose everything
  expect log of 1 is 1 1
  # Node 2 wins term 2 with node 3's vote, and appends a different entry 2.
  200 ms pass
  2 times out
  deliver among 2 3
  expect 2 leads term 2
  expect disk of 3 is 1 2
  # Node 2's heartbeat reaches node 1 while node 1 is still writing its own entry 2.
  lose 2 -> 1
  2 times out
  deliver 2 -> 1
  expect term of 1 is 2
  expect durable of 1 is 1
  # Node 1 can't reply until term 2 is durable, which takes a second write. A new leader only sends entries after a
  # reply, so it never truncates an entry of an older term that is still being written.
  expect 1 -> 2: nothing
  disk of 1 writes
  expect durable of 1 is 2
  expect 1 -> 2: nothing
  disk of 1 writes
  deliver among 1 2
  expect disk of 1 is 1 2
  expect durable of 1 is 2
  `,
);

story(
  "when a truncation overlaps a compaction write, neither the old nor the new entries are marked as durable",
  `
  3 nodes
  disk of 1: 1 1 3, term 3
  disk of 2: 1 1, term 3
  disk of 3: 1 1 2 2, term 2
  1 times out
  deliver among 1 2
  expect 1 leads term 4
  expect commit of 1 is 4
  # Node 3 learns that entries 1 and 2 are committed, but hasn't received the leader's entries 3 and 4 yet.
  lose 1 -> 3
  1 times out
  deliver 1 -> 3
  disk of 3 writes
  deliver 3 -> 1
  deliver 1 -> 3
  expect commit of 3 is 2
  expect log of 3 is 1 1 2 2
  # Node 3 compacts its log. While that is being written, the leader replaces entries 3 and 4.
  3 compacts to 2
  deliver 3 -> 1
  deliver 1 -> 3
  expect log of 3 is [2/1] 3 4
  expect durable of 3 is 2
  disk of 3 writes
  expect disk of 3 is [2/1] 2 2
  # The disk and the log both end at index 4, but the disk still has the old entries 3 and 4.
  expect durable of 3 is 2
  disk of 3 writes
  expect disk of 3 is [2/1] 3 4
  expect durable of 3 is 4
  `,
);

story(
  "a single voter doesn't commit an entry until the entry is durable",
  `
  1 node
  1 times out
  disk of 1 writes
  expect 1 leads term 1
  expect log of 1 is 1
  expect commit of 1 is 0
  disk of 1 writes
  expect commit of 1 is 1
  1 proposes a
  expect commit of 1 is 1
  1 crashes
  1 restarts
  # The crash lost entry 2. That is safe, because it was never committed.
  expect log of 1 is 1
  `,
);

story(
  "two followers can commit an entry before the leader's slow disk has it, but the leader waits to apply it",
  `
  3 nodes
  1 times out
  deliver everything
  disk of 1 is stuck
  1 proposes a
  deliver among 1 2
  expect 1 knows 2 at 2
  expect commit of 1 is 1
  deliver among 1 3
  expect commit of 1 is 2
  expect 1 may apply up to 1
  disk of 1 writes
  expect 1 may apply up to 2
  `,
);

story(
  "a single voter makes its term durable before it contacts a learner",
  `
  1 node and 1 learner
  1 times out
  expect 1 is candidate
  expect 1 -> 2: nothing
  1 crashes
  1 restarts
  expect term of 1 is 0
  1 times out
  disk of 1 writes
  expect 1 leads term 1
  expect 1 -> 2: append nothing after 0/0, commit 0
  deliver everything
  expect disk of 2 is 1
  `,
);
