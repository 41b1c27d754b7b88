import t from "tap";
import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import { testUpgrades } from "./rolling-upgrade.js";
import { TENANTS } from "./stored/tenants.js";

testUpgrades(
  t,
  RELEASED_LEVELS.filter(({ level }) => level >= TENANTS.level),
);
