// The entry point for tools that read a node's variables (../README.md).

export {
  type Config,
  defaultDataDir,
  loadConfig,
  misspeltVariables,
  nodeEnvironment,
  secretVariables,
  variableNames,
  variableNotices,
} from "../config/config.js";
export { KEY_VARIABLES, type KeyVariable, readKeyList } from "../config/key-lists.js";
export { requirePeerTls } from "../config/peer-port.js";
export { withSecretFiles } from "../config/secret-files.js";
export { addVariables, readSettingsFile, requireKeysKept } from "../config/settings-file.js";
export { founderWarnings } from "../config/single-node-check.js";
export { LOCAL_ZONE } from "../config/time-zone.js";
export { workerCount, workerCountFor } from "../config/worker-count.js";
