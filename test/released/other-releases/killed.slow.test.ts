import t from "tap";
import { RELEASES } from "../../cluster/harness/earlier-version.js";
import { earlierReleases } from "../../released/choice.js";
import { testKilledClusters } from "../upgrade/killed-release.js";

testKilledClusters(t, earlierReleases(RELEASES));
