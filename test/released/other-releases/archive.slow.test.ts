import t from "tap";
import { earlierReleases } from "../../released/choice.js";
import { testArchives } from "../upgrade/release-archives.js";

testArchives(t, earlierReleases);
