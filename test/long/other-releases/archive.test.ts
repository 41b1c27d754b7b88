import t from "tap";
import { inBetween } from "../../released/choice.js";
import { testArchives } from "../upgrade/release-archives.js";

testArchives(t, inBetween);
