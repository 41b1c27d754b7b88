import t from "tap";
import { lastRelease } from "../released/choice.js";
import { testImages } from "./release-images.js";

testImages(t, lastRelease);
