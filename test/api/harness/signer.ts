import { generateKeyPairSync } from "node:crypto";
import type { CheckpointSigner } from "../../../src/api/backend.js";
import { signedWith } from "../../../src/node/signing-key.js";

/** A signer with a throwaway key. */
export function ownSigner(): CheckpointSigner {
  const { privateKey } = generateKeyPairSync("ed25519");
  return { sign: async (text) => signedWith(privateKey, text) };
}
