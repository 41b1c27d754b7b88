import t from "tap";
import { OTHER_RELEASES } from "../../released/choice.js";
import { testKilledClusters } from "../upgrade/killed-release.js";

testKilledClusters(t, OTHER_RELEASES);
