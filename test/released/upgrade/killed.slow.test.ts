import t from "tap";
import { RELEASES } from "../../cluster/harness/earlier-version.js";
import { lastRelease } from "../../released/choice.js";
import { testKilledClusters } from "./killed-release.js";

testKilledClusters(t, lastRelease(RELEASES));
