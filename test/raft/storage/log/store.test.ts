import { join } from "node:path";
import t from "tap";
import { openLevelLogStore } from "../../../../src/raft/storage/leveldb/log-store.js";
import { MemoryDisk } from "../../../../src/raft/storage/memory/disk.js";
import { openMemoryLogStore } from "../../../simulation/engine/memory-log-store.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { STORE_ID } from "../fixtures.js";
import { cutWriteAheadLog, flipInLastRecord } from "../leveldb/raw-level.js";
import { logStoreContract } from "./contract.js";

const randomId = () => STORE_ID;

t.test("the log store in memory", (t) => {
  logStoreContract(t, async () => {
    const disk = new MemoryDisk("memory", { undoableWrites: 1 });
    return {
      open: async (nodeId = 1) => openMemoryLogStore({ disk, nodeId, randomId }),
      dropLastWrite: async (kind) => void disk.dropEnd(1, kind),
    };
  });
  t.end();
});

t.test("the log store on LevelDB", (t) => {
  logStoreContract(t, async (t) => {
    const directory = join(temporaryFolder(t), "node-1", "log");
    return {
      open: (nodeId = 1) => openLevelLogStore({ directory, nodeId, randomId }),
      dropLastWrite: (kind) => (kind === "torn" ? cutWriteAheadLog(directory, 3) : flipInLastRecord(directory)),
    };
  });
  t.end();
});
