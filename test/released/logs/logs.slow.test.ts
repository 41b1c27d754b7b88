import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import { testRecordedLogs } from "./replay-test.js";

// `npm test` replays the newest level.
RELEASED_LEVELS.slice(0, -1).forEach(testRecordedLogs);
