// What can make a series continue above its counter: changes of settings, restores and unfinished imports. The other
// folders import only this file.
//
// A draw needs two facts, which `locate` finds. Its numbers must be above a floor. And the series may owe a skip, which
// the draw makes first. position.ts lists the causes of both.

export {
  covering,
  goBelowCarried,
  isOutdated,
  type ResetCounters,
  raisedToCarried,
  readingPoint,
  withinLimit,
} from "./carried-counters.js";
export { carryOver } from "./carry-over.js";
export { deferredSkipOf, distanceEnd, putDeferredSkip } from "./deferred-skips.js";
export {
  advanceToEnd,
  ENDS_MAX,
  endOf,
  forgetEnd,
  type LastListed,
  noteEnds,
  openEnd,
  openEnds,
  putEnd,
  rejectsImportsAboveCounter,
  type UnfinishedImport,
} from "./list-ends.js";
export {
  distanceAhead,
  floorOfLostDraws,
  followChange,
  followCounter,
  pauseNewSequence,
  pauseSequence,
  resumeSequence,
} from "./pause.js";
export {
  firstFresh,
  firstSlot,
  freeingReset,
  locate,
  openSeries,
  type SeriesLookup,
  type SeriesPosition,
} from "./position.js";
export { lastSkippedDay, recordSkip, resetBelowSkip, resetToRemember } from "./restored-counters.js";
export { awaitsList, isPaused, isSkipping, noteImport, pauseOf, wasImportedSinceRestore } from "./since-restore.js";
export { addSkipPoints } from "./skip-points.js";
export { notGrantedIn, SKIP_FIELDS, SKIP_REASONS, skipDetails, skipOf, withSkip } from "./skip-records.js";
export {
  assertSkipped,
  awaitsRestoreSkip,
  owesRestoreSkip,
  type PendingSkip,
  recordRestoreSkip,
  skipBeforeDraw,
  skipsWithin,
  totalDistance,
  waiveSkipIfForced,
} from "./skips.js";
export { textFloor } from "./text-floor.js";
