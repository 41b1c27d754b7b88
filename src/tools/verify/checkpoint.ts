import { createPublicKey, verify } from "node:crypto";
import { propertiesOf } from "../../lib/properties.js";
import { type Checkpoint, checkpointText, sealText } from "../../sequence/public/reports.js";

export interface SignedCheckpoint extends Checkpoint {
  readonly publicKey: string;
  /**
   * The count and hash of the records that were written before Folio had hash chains; undefined if an older version
   * signed the checkpoint.
   */
  readonly earlier?: Pick<SignedCheckpoint, "record" | "link" | "publicKey"> | undefined;
}

/** A file holds no checkpoints, or their signatures are invalid. */
export class CheckpointFault extends Error {
  override readonly name = "CheckpointFault";
}

/** The only public keys to accept; undefined: the key that each checkpoint names. */
export type TrustedKeys = readonly string[] | undefined;

/** An Ed25519 key as SubjectPublicKeyInfo in base64: a fixed header, and 32 bytes. */
export function isPublicKey(text: string): boolean {
  return /^MCowBQYDK2VwAyEA[A-Za-z0-9+/]{43}=$/.test(text);
}

/** The keys that signed these checkpoints, each once. */
export function signingKeysOf(checkpoints: readonly SignedCheckpoint[]): readonly string[] {
  return [...new Set(checkpoints.flatMap(({ publicKey, earlier }) => [publicKey, earlier?.publicKey ?? publicKey]))];
}

const TEXTS = ["cluster_id", "prefix", "link", "time", "public_key", "signature"] as const;

/**
 * Parses checkpoints and checks their signatures.
 * @param body a response of GET /checkpoints, or one of its checkpoints
 * @throws CheckpointFault
 */
export function parseCheckpoints(body: unknown, trustedKeys: TrustedKeys): readonly SignedCheckpoint[] {
  // A response has a checkpoint for each sequence, one for the whole journal, and in `earlier` one for each sequence's
  // records from before the hash chain.
  const { checkpoints: listed, journal, earlier } = propertiesOf(body);
  const found: readonly unknown[] = Array.isArray(listed) ? [...listed, journal ?? []].flat() : [body];
  const verified = [earlier ?? []].flat().map((one) => verifyCheckpoint(propertiesOf(one), trustedKeys));
  return found.map((match) => {
    const checkpoint = verifyCheckpoint(propertiesOf(match), trustedKeys);
    return { ...checkpoint, earlier: verified.find(({ prefix }) => prefix === checkpoint.prefix) };
  });
}

function verifyCheckpoint(fields: Readonly<Record<string, unknown>>, trustedKeys: TrustedKeys): SignedCheckpoint {
  const { record } = fields;
  const missing = TEXTS.find((name) => typeof fields[name] !== "string");
  if (missing !== undefined || typeof record !== "number") {
    throw new CheckpointFault(`a checkpoint has no ${missing ?? "record"}: expected a response from GET /checkpoints`);
  }
  const text = (name: (typeof TEXTS)[number]) => String(fields[name]);
  const checkpoint = {
    clusterId: text("cluster_id"),
    prefix: text("prefix"),
    record,
    link: text("link"),
    time: text("time"),
    publicKey: text("public_key"),
  };
  const label = `the checkpoint of ${checkpoint.prefix || "the journal"} at ${record}`;
  if (trustedKeys?.includes(checkpoint.publicKey) === false) {
    const advice = "Each node may have its own key: ask Folio's operator for all current and earlier keys";
    throw new CheckpointFault(`${label} was signed with a different key: ${checkpoint.publicKey}. ${advice}`);
  }
  if (!isSigned(checkpointText(checkpoint), checkpoint.publicKey, text("signature"))) {
    throw new CheckpointFault(`${label} has an invalid signature`);
  }
  return checkpoint;
}

/**
 * Verifies a report's `seal`: an Ed25519 signature of its other fields, made with the same key as its checkpoint. The
 * seal doesn't cover `records`, which the checkpoint's hash proves.
 */
export function hasValidSeal(
  { seal, records: _, ...report }: Readonly<Record<string, unknown>>,
  { publicKey }: SignedCheckpoint,
): boolean {
  return isSigned(sealText(report), publicKey, String(seal));
}

function isSigned(text: string, publicKey: string, signature: string): boolean {
  try {
    const key = createPublicKey({ key: Buffer.from(publicKey, "base64"), format: "der", type: "spki" });
    const bytes = Buffer.from(signature, "base64");
    // The decoder ignores stray characters, which would let an edit of the signature pass.
    return (
      key.asymmetricKeyType === "ed25519" &&
      bytes.toString("base64") === signature &&
      verify(null, Buffer.from(text), key, bytes)
    );
  } catch {
    // The key is malformed.
    return false;
  }
}
