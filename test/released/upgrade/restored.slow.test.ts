import t from "tap";
import { lastRelease } from "../../released/choice.js";
import { testRestoredUpgrades } from "./restored-upgrade.js";

testRestoredUpgrades(t, lastRelease);
