// The entry point for tools that read a file of definitions as a node does (../README.md).

export { readTextFile, SequencesFileError } from "../node/bootstrap/read-text.js";
export { type FileEntry, leftOutProblem, parseEntries, resolveEntries } from "../node/bootstrap/sequences-file.js";
