import { type Static, Type } from "typebox";
import { type ChainHead, type CheckpointListing, listCheckpoints } from "../../../sequence/public/queries.js";
import { type Checkpoint, checkpointText } from "../../../sequence/public/reports.js";
import type { CheckpointSigner } from "../backend.js";
import type { EndpointDependencies } from "../endpoint/context.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import { checkpointsExample } from "../schema/examples.js";
import { PAGE_LIMIT_DEFAULT, pageLimitField, prefixField } from "../schema/fields.js";
import { optional } from "../schema/purpose.js";
import { instant, nextPage } from "../schema/responses.js";

export const checkpointSchema = Type.Object({
  cluster_id: Type.String(),
  prefix: Type.String({ description: 'The sequence; "" for the whole journal' }),
  record: Type.Integer({ description: "The number of the newest record" }),
  link: Type.String({ description: "The SHA-256 chain hash of all records up to `record`" }),
  time: instant,
  public_key: Type.String({ description: "Ed25519, SubjectPublicKeyInfo in base64" }),
  signature: Type.String({
    description: "A signature over all fields up to and including `time`, serialized in order as compact JSON",
  }),
});

/** Returns signed checkpoints. An auditor stores them outside the cluster, to verify later exports against them. */
export const LIST_CHECKPOINTS = defineEndpoint({
  name: "listCheckpoints",
  route: "GET /checkpoints",
  rpc: "listCheckpoints",
  access: "reader",
  tag: "audit",
  summary: "Get a signed checkpoint of each sequence's records, to store outside the cluster",
  request: {
    prefix: optional(prefixField, "Limit the results to this sequence"),
    after: optional(prefixField, "The `next` value from the previous page"),
    limit: Type.Optional(pageLimitField),
  },
  response: Type.Object({
    checkpoints: Type.Array(checkpointSchema),
    journal: Type.Union([checkpointSchema, Type.Null()], {
      description:
        "A checkpoint of the whole journal, for verifying backups; `record` is a log index. Null after the first page, or if `prefix` is set",
    }),
    earlier: Type.Optional(
      Type.Array(checkpointSchema, {
        description:
          "For each checkpoint, a summary of the records written before hash chaining began: `record` is their count and `link` is their hash. Absent if there are no checkpoints",
      }),
    ),
    next: nextPage,
  }),
  example: { response: checkpointsExample },
  handler: ({ prefix, after = "", limit = PAGE_LIMIT_DEFAULT }, context) =>
    signedCheckpoints(context, { prefix, after, limit }),
});

/**
 * Reads the head (newest record and hash) of each sequence's hash chain, and signs it. `earlier` covers the records
 * that were written before Folio had hash chains, and `journal` is the chain over all sequences.
 */
export async function signedCheckpoints(
  { backend, signer }: Pick<EndpointDependencies, "backend" | "signer">,
  query: CheckpointListing,
) {
  const { heads, earlier, next, journal } = await queryExisting(backend, listCheckpoints, query, "linearizable");
  const { clusterId } = backend.cluster();
  const time = new Date().toISOString();
  const sign = (head: ChainHead) => signCheckpoint({ clusterId, time, ...head }, signer);
  return {
    checkpoints: await Promise.all(heads.map(sign)),
    journal: journal === undefined ? null : await sign(journal),
    ...(earlier.length === 0 ? {} : { earlier: await Promise.all(earlier.map(sign)) }),
    next: next ?? null,
  };
}

async function signCheckpoint(
  checkpoint: Checkpoint,
  signer: CheckpointSigner,
): Promise<Static<typeof checkpointSchema>> {
  const { clusterId, prefix, record, link, time } = checkpoint;
  const { publicKey, signature } = await signer.sign(checkpointText(checkpoint));
  return { cluster_id: clusterId, prefix, record, link, time, public_key: publicKey, signature };
}
