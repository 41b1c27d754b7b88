import t from "tap";
import { inBetween } from "../../released/choice.js";
import { testUpgrades } from "../upgrade/rolling-upgrade.js";

testUpgrades(t, inBetween);
