import t from "tap";
import { oldestAndLast } from "../released/choice.js";
import { testImages } from "./release-images.js";

testImages(t, oldestAndLast);
