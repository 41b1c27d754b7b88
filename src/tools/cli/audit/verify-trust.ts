// What a verdict of `folio verify` rests on: the keys that signed it, and whether `--key` vouched for them.

import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { isPublicKey, type TrustedKeys } from "../../verify/checkpoint.js";
import { writeLine } from "../output/output.js";
import { formatCell } from "../output/tables.js";

/** A part of every result's JSON. */
export interface Trust {
  /** The keys of the checkpoints that the file was compared with; empty if there were none. */
  readonly signing_keys: readonly string[];
  readonly key_given: boolean;
  /** The file has a signing key, and `--key` lists all that it has. */
  readonly key_vouched: boolean;
}

const NOT_VOUCHED =
  "--key vouched for nothing, so this file fails: no valid signature by one of its keys covers it. An export or a backup needs a signed --checkpoint.";
const NO_KEY = "No --key was given, so anyone could have signed. Get the key from Folio's operator, and pass it.";

/** Spaces separate keys too, because PowerShell can pass KEY1,KEY2 on as "KEY1 KEY2". */
export function collectKeys(keys: string, before: readonly string[] = []): readonly string[] {
  return [...before, ...keys.split(/[\s,]+/)];
}

/**
 * Other values may stand beside a key, such as the "unknown" that `folio checkpoints --keys` prints for a node that is
 * down. The message doesn't repeat a value, which could be a private key or an API key.
 * @throws CommandFailure if --key was given without any public key
 */
export function requireSomeKey(given: TrustedKeys): void {
  if (given === undefined || given.some(isPublicKey)) return;
  throw new CommandFailure(
    exitCode.usage,
    "--key: expected a public key as `folio checkpoints --keys` prints it, not a file: 60 characters that start with MCow and end with =",
  );
}

export function trustIn(signingKeys: readonly string[], given: TrustedKeys): Trust {
  return {
    signing_keys: signingKeys,
    key_given: given !== undefined,
    key_vouched: signingKeys.length > 0 && signingKeys.every((key) => given?.includes(key)),
  };
}

/** A user who passes --key asks for proof, so a file fails if none of those keys vouches for it. */
export function isTrusted({ key_given: isGiven, key_vouched: isVouched }: Trust): boolean {
  return !isGiven || isVouched;
}

/** One unsigned or unreadable file is enough for --key not to vouch for the whole set. */
export function trustInAll(files: readonly Trust[], given: TrustedKeys): Trust {
  const keys = new Set(files.flatMap((file) => file.signing_keys));
  return { ...trustIn([...keys], given), key_vouched: files.every((file) => file.key_vouched) };
}

/** @param isValid a file with faults isn't what was signed, so it mustn't be called signed */
export function writeTrust(
  { signing_keys: keys, key_given: isGiven, key_vouched: isVouched }: Trust,
  isValid: boolean,
) {
  const subject = isValid ? "Signed" : "Compared with a checkpoint signed";
  for (const key of keys) writeLine(formatCell(`${subject} with the key ${key}`));
  if (isVouched) writeLine(`--key vouched for ${keys.length === 1 ? "this key" : "these keys"}.`);
  else if (isGiven) writeLine(NOT_VOUCHED);
  else if (keys.length > 0) writeLine(NO_KEY);
}

/** Follows "All 12 files are valid", which may be the only line that an auditor reads. */
export function writeTrustInAll(files: readonly Trust[], given: TrustedKeys): void {
  if (given !== undefined) writeLine("--key vouched for every file.");
  else if (files.some((file) => file.signing_keys.length > 0)) writeLine(NO_KEY);
}
