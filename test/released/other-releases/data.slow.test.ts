import t from "tap";
import { earlierReleases } from "../../released/choice.js";
import { testStoredData } from "../upgrade/release-data.js";

testStoredData(t, earlierReleases);
