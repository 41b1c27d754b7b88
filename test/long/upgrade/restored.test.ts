import t from "tap";
import { oldestAndLast } from "../../released/choice.js";
import { testRestoredUpgrades } from "./restored-upgrade.js";

testRestoredUpgrades(t, oldestAndLast);
