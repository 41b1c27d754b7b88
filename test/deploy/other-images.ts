import t from "tap";
import { earlierReleases } from "../released/choice.js";
import { testImages } from "./release-images.js";

testImages(t, earlierReleases);
