import { shop } from "../../../shop/plugin.js";
import type { Plugin } from "./plugin.js";

/** All members of a cluster need the same plugins: a node stops at a log entry for a machine that it lacks. */
export const PLUGINS: readonly Plugin[] = [shop];
