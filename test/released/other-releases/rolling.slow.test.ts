import t from "tap";
import { earlierReleases } from "../../released/choice.js";
import { testUpgrades } from "../upgrade/rolling-upgrade.js";

testUpgrades(t, earlierReleases);
