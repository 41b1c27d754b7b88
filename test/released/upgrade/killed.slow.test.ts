import t from "tap";
import { PLAIN_RELEASES } from "../../released/choice.js";
import { testKilledClusters } from "./killed-release.js";

testKilledClusters(t, PLAIN_RELEASES);
