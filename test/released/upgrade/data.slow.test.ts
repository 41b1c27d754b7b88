import t from "tap";
import { lastRelease } from "../../released/choice.js";
import { testStoredData } from "./release-data.js";

testStoredData(t, lastRelease);
