import { story } from "./story.js";

/**
 * The start of several scenarios. Node 3 has a long uncommitted tail of term 1. The leader has compacted the entries
 * that node 3 needs, so it offers a snapshot.
 */
const DIVERGENT = `
  3 nodes
  disk of 1: 1 2 2 2
  disk of 2: 1 2 2 2
  disk of 3: 1 1 1 1 1 1, term 2
  1 times out
  deliver among 1 2
  expect 1 leads term 3
  1 compacts to 4
  lose everything
  1 times out
  deliver 1 -> 3
  disk of 3 writes
  # The logs only agree up to entry 1, and the leader has compacted the entries after that.
  expect 3 -> 1: conflict at 4, hint 4/1
  deliver 3 -> 1
  expect 1 serves 3 by snapshot
  expect 1 -> 3: fetch a snapshot to at least 4/2
  deliver 1 -> 3
  expect 3 -> 1: installing
  expect 3 wants a snapshot from 1 to 4
`;

story(
  "a snapshot replaces a longer divergent log completely",
  `
  ${DIVERGENT}
  3 begins to fetch
  3 installs
  expect log of 3 is [5/3]
  expect commit of 3 is 5
  # The install isn't on disk yet, so node 3 neither acknowledges nor applies anything.
  expect disk of 3 is 1 1 1 1 1 1
  expect durable of 3 is 0
  expect 3 may apply up to 0
  deliver 3 -> 1
  expect 3 -> 1: nothing
  disk of 3 writes
  expect disk of 3 is [5/3]
  expect 3 has applied 5
  expect 3 -> 1: match 5
  deliver 3 -> 1
  expect 1 serves 3 by replicate
  1 proposes a
  deliver everything
  expect log of 3 is [5/3] 3
  expect 1 knows 3 at 6
  `,
);

story(
  "a crash during a snapshot install leaves the old log or the new one, never a mix",
  `
  ${DIVERGENT}
  3 begins to fetch
  3 installs
  3 crashes
  3 restarts
  expect log of 3 is 1 1 1 1 1 1
  expect 3 has applied 0
  # The crash lost the snapshot, so node 3 fetches it again.
  lose everything
  1 times out
  deliver 1 -> 3
  expect 3 wants a snapshot from 1 to 4
  3 begins to fetch
  3 installs
  3 crashes, its write done
  3 restarts
  expect log of 3 is [5/3]
  expect 3 has applied 5
  1 proposes a
  1 times out
  deliver everything
  expect log of 3 is [5/3] 3
  `,
);

story(
  "a follower replies to heartbeats with its durable index while a snapshot install is being written",
  `
  ${DIVERGENT}
  3 begins to fetch
  3 installs
  deliver 3 -> 1
  1 times out
  expect 1 -> 3: fetch a snapshot to at least 4/2
  deliver 1 -> 3
  expect 3 wants no snapshot
  expect 3 -> 1: match 0
  deliver 3 -> 1
  expect 1 knows 3 at 0
  expect 1 serves 3 by snapshot
  disk of 3 writes
  deliver everything
  expect 1 knows 3 at 5
  `,
);

// Node 3 still sends "match 2" when that write completes. The reply was queued with the write, and is true: entry 2 is
// on its disk. Only its own durable index stays at 1, until the write that installs the snapshot has completed too.
story(
  "a write in flight doesn't count as durable if a snapshot has replaced its entries",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  deliver 1 -> 3
  # Node 3 is still writing entry 2. Entry 3 is lost, so node 3 rejects entry 4.
  1 proposes b
  lose 1 -> 3
  deliver among 1 2
  1 proposes c
  deliver 1 -> 3
  expect 3 -> 1: conflict at 3, hint 2/1 | conflict at 3, hint 2/1 | conflict at 3, hint 2/1
  deliver among 1 2
  1 compacts to 4
  deliver 3 -> 1
  deliver 1 -> 3
  3 begins to fetch
  3 installs
  expect log of 3 is [4/1]
  disk of 3 writes
  expect disk of 3 is 1 1
  # Entry 2 is on disk now, but doesn't count as durable, because the snapshot has replaced the log.
  expect durable of 3 is 1
  expect 3 -> 1: conflict at 4, hint 2/1 | installing | match 2
  disk of 3 writes
  expect disk of 3 is [4/1]
  expect durable of 3 is 4
  deliver everything
  expect 1 knows 3 at 4
  `,
);

story(
  "a vote granted during a snapshot install is sent only after the install is durable",
  `
  ${DIVERGENT}
  3 begins to fetch
  disk of 3 is stuck
  3 installs
  lose everything
  300 ms pass
  2 times out
  deliver among 1 2
  deliver 2 -> 3
  deliver 3 -> 2
  expect 3 -> 2: nothing
  3 crashes
  expect disk of 3 is 1 1 1 1 1 1
  3 restarts
  expect 3 voted for nobody
  `,
);

story(
  "a snapshot is ignored if the follower has caught up in the meantime",
  `
  ${DIVERGENT}
  3 begins to fetch
  # Node 2 becomes leader. It hasn't compacted its log, so it repairs node 3 with ordinary appends.
  1 crashes
  lose everything
  300 ms pass
  2 times out
  deliver among 2 3
  expect 2 leads term 4
  expect log of 3 is 1 2 2 2 3 4
  expect commit of 3 is 6
  3 installs in vain
  expect log of 3 is 1 2 2 2 3 4
  expect commit of 3 is 6
  `,
);

story(
  "a follower whose next entry was compacted gets a snapshot, then entries again",
  `
  3 nodes
  1 times out
  deliver everything
  3 crashes
  1 proposes a
  1 proposes b
  deliver among 1 2
  1 proposes c
  deliver among 1 2
  lose everything
  1 compacts to 3
  expect log of 1 is [3/1] 1
  3 restarts
  run 60 ms
  expect log of 3 is [4/1]
  expect 1 serves 3 by replicate
  1 proposes d
  run 60 ms
  expect commit of 3 is 5
  `,
);

story(
  "a follower that already has the snapshot's last entry reports a match instead of fetching",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  deliver 1 -> 2 3
  disk of 3 writes
  # Node 3's acknowledgement is lost. The leader commits entry 2 with node 2, and compacts it away.
  lose 3 -> 1
  disk of 2 writes
  deliver among 1 2
  expect 1 knows 3 at 1
  lose everything
  1 compacts to 2
  1 proposes b
  1 proposes c
  # Node 3 misses b and c, so it rejects the next heartbeat, and the leader backtracks.
  lose 1 -> 3
  1 times out
  deliver 1 -> 3
  deliver 3 -> 1
  deliver 1 -> 3
  expect 3 wants no snapshot
  deliver everything
  expect log of 3 is 1 1 1 1
  `,
);

story(
  "compaction keeps a tail, so a slightly lagging follower needs no snapshot",
  `
  3 nodes
  1 times out
  deliver everything
  3 crashes
  1 proposes a
  deliver among 1 2
  1 proposes b
  deliver among 1 2
  1 compacts to 1
  expect log of 1 is [1/1] 1 1
  3 restarts
  run 60 ms
  expect 3 wants no snapshot
  expect log of 3 is 1 1 1
  `,
);

story(
  "a follower treats entries below its own compaction point as matching",
  `
  3 nodes
  1 times out
  deliver everything
  1 proposes a
  keep 1 -> 2 as early
  deliver early
  deliver everything
  1 times out
  deliver everything
  2 compacts to 2
  expect log of 2 is [2/1]
  deliver early
  expect 2 -> 1: match 2
  deliver everything
  expect disk of 2 is [2/1]
  2 crashes
  2 restarts
  expect log of 2 is [2/1]
  expect commit of 2 is 2
  `,
);
