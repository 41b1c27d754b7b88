import { installRaftWording } from "../../src/server/recovery/raft-wording.js";

// Tests open stores and replicas directly, without the program's entry points, and expect Folio's sentences from them.
installRaftWording();
