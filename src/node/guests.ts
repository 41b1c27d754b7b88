import { shop } from "../shop/guest.js";
import type { Guest } from "./guest.js";

/** All members of a cluster need the same ones: a node stops at a log entry for a machine that it lacks. */
export const GUESTS: readonly Guest[] = [shop];
