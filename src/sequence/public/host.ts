// The entry point for mounting the rules on a log and a state store (../README.md).

export { decodeCommand, encodeCommand } from "../machine/codec/commands.js";
export { dryRun, NO_ROWS } from "../machine/dry-run.js";
export { SequenceQueries } from "../machine/queries/queries.js";
export { SEQUENCE_MACHINE_ID, SEQUENCES_KEPT, SequenceMachine } from "../machine/sequence-machine.js";
export { type KeyRing, keyIdOf } from "../state/api-keys.js";
