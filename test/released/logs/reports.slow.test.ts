import t from "tap";
import { lastRelease } from "../../released/choice.js";
import { testReports } from "../../released/logs/reports.js";

testReports(t, lastRelease);
