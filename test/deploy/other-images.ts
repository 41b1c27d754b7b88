import t from "tap";
import { inBetween } from "../released/choice.js";
import { testImages } from "./release-images.js";

testImages(t, inBetween);
