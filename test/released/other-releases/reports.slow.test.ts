import t from "tap";
import { earlierReleases } from "../../released/choice.js";
import { testReports } from "../../released/logs/reports.js";

testReports(t, earlierReleases);
