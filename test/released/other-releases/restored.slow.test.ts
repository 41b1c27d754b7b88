import t from "tap";
import { earlierReleases } from "../../released/choice.js";
import { testRestoredUpgrades } from "../upgrade/restored-upgrade.js";

testRestoredUpgrades(t, earlierReleases);
