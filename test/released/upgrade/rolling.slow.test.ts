import t from "tap";
import { lastRelease } from "../../released/choice.js";
import { testUpgrades } from "./rolling-upgrade.js";

testUpgrades(t, lastRelease);
