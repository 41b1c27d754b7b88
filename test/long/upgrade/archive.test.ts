import t from "tap";
import { oldestAndLast } from "../../released/choice.js";
import { testArchives } from "./release-archives.js";

testArchives(t, oldestAndLast);
