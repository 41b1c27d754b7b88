import { generateKeyPairSync } from "node:crypto";
import type { CheckpointSigner } from "../../../../src/server/api/backend.js";
import { signedWith } from "../../../../src/server/node/signing-key.js";

/** A signer with a throwaway key. */
export function ownSigner(): CheckpointSigner {
  const { privateKey } = generateKeyPairSync("ed25519");
  return { sign: async (text) => signedWith(privateKey, text) };
}

/** The contents of a SIGNING_KEY_FILE, and its public key as checkpoints show it. */
export function newSigningKey(): { readonly pem: string; readonly publicKey: string } {
  const { privateKey, publicKey } = generateKeyPairSync("ed25519");
  return {
    pem: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    publicKey: publicKey.export({ type: "spki", format: "der" }).toString("base64"),
  };
}
