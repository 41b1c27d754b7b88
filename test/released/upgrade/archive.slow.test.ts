import t from "tap";
import { lastRelease } from "../../released/choice.js";
import { testArchives } from "./release-archives.js";

testArchives(t, lastRelease);
