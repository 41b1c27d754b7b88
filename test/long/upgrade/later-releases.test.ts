import t from "tap";
import { RELEASES } from "../../cluster/harness/earlier-version.js";
import { testUpgrades } from "./rolling-upgrade.js";
import { TENANTS } from "./stored/tenants.js";

testUpgrades(
  t,
  RELEASES.filter(({ level }) => level >= TENANTS.level),
);
