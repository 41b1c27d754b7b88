import t from "tap";
import { oldestAndLast } from "../../released/choice.js";
import { testUpgrades } from "./rolling-upgrade.js";

testUpgrades(t, oldestAndLast);
