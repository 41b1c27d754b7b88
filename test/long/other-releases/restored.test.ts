import t from "tap";
import { inBetween } from "../../released/choice.js";
import { testRestoredUpgrades } from "../upgrade/restored-upgrade.js";

testRestoredUpgrades(t, inBetween);
