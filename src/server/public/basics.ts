// The entry point for small parsers, limits and texts (../README.md). Every command loads it, so it must stay light.

export { secretsOf } from "../api/auth/caller-name.js";
export { DEMO_ADMIN_KEY, DEMO_KEY } from "../api/auth/keyless.js";
export { withoutPrivateSeries } from "../api/observability/private-series.js";
export { expandZone } from "../api/sequences/zone-transitions.js";
export {
  ConfigError,
  hostOf,
  isPeerAddress,
  parseAddresses,
  parsePeers,
  plainList,
  plainText,
  quoted,
} from "../config/parsers.js";
export { FILE_BYTES_MAX, SEQUENCES_MAX } from "../node/bootstrap/read-text.js";
export { installRaftWording } from "../recovery/raft-wording.js";
