import { createHash } from "node:crypto";
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from "@aws-sdk/client-s3";
import { propertiesOf } from "../../../lib/properties.js";
import type { ArchiveLocation } from "../../config/parsers.js";
import { nameOf } from "../placeholders.js";
import { type Bytes, type Listing, ObjectLocked } from "./layout.js";
import type { Store } from "./store.js";

/** A request fails after this long without a connection, or without a byte moving. */
const IDLE_TIMEOUT_MS = 5000;
/** Assembling a large object can take the server a while. */
const COMPLETE_TIMEOUT_MS = 300_000;
const PART_BYTES = 8_388_608;
/**
 * The first 5000 parts (39 GiB) have the same size, as Cloudflare R2 requires. Later parts are larger, because an
 * object may have at most 10 000 parts.
 */
const EQUAL_PARTS = 5000;
const LARGE_PART_BYTES = 10 * PART_BYTES;
const DELETES_AT_ONCE = 16;
/**
 * Stores have no common error code for an object under retention. Their messages are matched. WORM means "write
 * once, read many".
 */
const LOCKED = /object ?lock|locked|retention|\bWORM\b|immutab/i;

// The SDK would print a multi-line notice about future Node.js versions into the node's JSON log.
process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] ??= "true";

interface Content {
  readonly Body: Buffer;
  readonly ContentMD5?: string;
}

/** An archive in a bucket of S3 or a compatible store. */
export class S3Target implements Store {
  readonly name: string;
  readonly isBucket = true;
  readonly #client: S3Client;
  /** For completing an upload, because the idle timeout can't be set per request. */
  readonly #slowClient: S3Client;
  readonly #bucket: string;
  readonly #root: string;
  /** The last upload succeeded without an MD5, after the store had rejected one. */
  #omitsMd5 = false;

  constructor(location: Extract<ArchiveLocation, { kind: "s3" }>) {
    const { bucket, path, region, endpoint, credentials } = location;
    this.name = nameOf(location);
    this.#bucket = bucket;
    this.#root = path === "" ? "" : `${path}/`;
    const connect = (socketTimeout: number) =>
      new S3Client({
        ...(region === undefined ? {} : { region }),
        // Stores other than AWS rarely have a DNS name for each bucket.
        ...(endpoint === undefined ? {} : { endpoint, forcePathStyle: true }),
        ...(credentials === undefined ? {} : { credentials: { ...credentials } }),
        followRegionRedirects: true,
        maxAttempts: 2,
        // Objects carry their own checksums, and many compatible stores reject the SDK's.
        requestChecksumCalculation: "WHEN_REQUIRED",
        responseChecksumValidation: "WHEN_REQUIRED",
        requestHandler: { connectionTimeout: IDLE_TIMEOUT_MS, socketTimeout },
      });
    this.#client = connect(IDLE_TIMEOUT_MS);
    this.#slowClient = connect(COMPLETE_TIMEOUT_MS);
  }

  #object(key: string) {
    return { Bucket: this.#bucket, Key: this.#root + key };
  }

  async list(folder: string): Promise<Listing> {
    const prefix = this.#root + (folder === "" ? "" : `${folder}/`);
    const request = { Bucket: this.#bucket, Prefix: prefix || undefined, Delimiter: "/" };
    const files: string[] = [];
    const folders: string[] = [];
    let token: string | undefined;
    do {
      const page = await this.#client.send(new ListObjectsV2Command({ ...request, ContinuationToken: token }));
      // A web server that answers 200 to everything must not pass for an empty archive.
      if (page.IsTruncated === undefined && page.Name === undefined) throw new Error("the response is not from S3");
      for (const { Key = "" } of page.Contents ?? []) files.push(Key.slice(prefix.length));
      for (const { Prefix = "" } of page.CommonPrefixes ?? []) folders.push(Prefix.slice(prefix.length, -1));
      token = page.IsTruncated === true ? newToken(page.NextContinuationToken, token) : undefined;
    } while (token !== undefined);
    // Directory buckets list in no particular order.
    return { files: files.sort(), folders: folders.sort() };
  }

  async size(key: string): Promise<number> {
    return (await this.#client.send(new HeadObjectCommand(this.#object(key)))).ContentLength ?? 0;
  }

  /** Reads in ranges, so that a slow reader doesn't hold a connection until it times out. */
  async *read(key: string, start = 0): AsyncIterable<Uint8Array> {
    for (let offset = start, size = start + 1; offset < size; ) {
      const request = { ...this.#object(key), Range: `bytes=${offset}-${offset + PART_BYTES - 1}` };
      const response = await this.#client.send(new GetObjectCommand(request)).catch((error: Error) => {
        // An empty object has no range.
        if (error.name !== "InvalidRange") throw error;
      });
      const bytes = await response?.Body?.transformToByteArray();
      if (bytes === undefined || bytes.length === 0) return;
      offset += bytes.length;
      size = Number(response?.ContentRange?.split("/")[1] ?? 0);
      yield bytes;
    }
  }

  async write(key: string, bytes: Bytes): Promise<void> {
    const object = this.#object(key);
    const parts: { PartNumber: number; ETag: string | undefined }[] = [];
    let uploadId: string | undefined;
    try {
      for await (const { content, isLast } of partsOf(bytes)) {
        if (isLast && uploadId === undefined) {
          const put = (sent: Content) => this.#client.send(new PutObjectCommand({ ...object, ...sent }));
          await this.#upload(content, put).catch(async (error: Error) => {
            // Object Lock refuses to overwrite. If an earlier attempt stored the object, that is a success, because
            // objects with the same name have the same content.
            const size = isLocked(error) ? await this.size(key).catch(() => undefined) : undefined;
            if (size !== content.Body.length) throw error;
          });
          return;
        }
        uploadId ??= (await this.#client.send(new CreateMultipartUploadCommand(object))).UploadId;
        const part = { ...object, UploadId: uploadId, PartNumber: parts.length + 1 };
        const { ETag } = await this.#upload(content, (sent) =>
          this.#client.send(new UploadPartCommand({ ...part, ...sent })),
        );
        parts.push({ PartNumber: part.PartNumber, ETag });
      }
      const whole = { ...object, UploadId: uploadId, MultipartUpload: { Parts: parts } };
      const abortSignal = AbortSignal.timeout(COMPLETE_TIMEOUT_MS);
      await this.#slowClient.send(new CompleteMultipartUploadCommand(whole), { abortSignal });
    } catch (error) {
      const abort = new AbortMultipartUploadCommand({ ...object, UploadId: uploadId });
      if (uploadId !== undefined) await this.#client.send(abort).catch(() => undefined);
      throw error;
    }
  }

  /**
   * A bucket with Object Lock rejects an upload without an MD5, and a directory bucket answers 501 to one with it. The
   * request's signature covers the body either way. So this sends the MD5 first, and remembers if the store only
   * accepts uploads without one.
   */
  async #upload<Result>(content: Content, send: (content: Content) => Promise<Result>): Promise<Result> {
    if (!this.#omitsMd5) {
      try {
        return await send(content);
      } catch (error) {
        if (propertiesOf(propertiesOf(error)["$metadata"])["httpStatusCode"] !== 501) throw error;
      }
    }
    this.#omitsMd5 = false;
    const result = await send({ Body: content.Body });
    this.#omitsMd5 = true;
    return result;
  }

  /** Deletes one by one: the bulk call needs a checksum on which stores disagree. */
  async remove(folder: string, names: readonly string[]): Promise<void> {
    const remove = (name: string) => this.#client.send(new DeleteObjectCommand(this.#object(`${folder}/${name}`)));
    for (let at = 0; at < names.length; at += DELETES_AT_ONCE) {
      await Promise.all(names.slice(at, at + DELETES_AT_ONCE).map(remove)).catch((error: Error) => {
        throw isLocked(error) ? new ObjectLocked(error.message) : error;
      });
    }
  }

  close(): void {
    this.#client.destroy();
    this.#slowClient.destroy();
  }
}

function isLocked({ name, message }: Error): boolean {
  return LOCKED.test(`${name} ${message}`);
}

/** Splits the bytes into the parts of a multipart upload, each with its MD5. Yields at least one part. */
async function* partsOf(bytes: Bytes) {
  let [chunks, length, md5] = [[] as Uint8Array[], 0, createHash("md5")];
  let count = 0;
  const content = () => ({ Body: Buffer.concat(chunks), ContentMD5: md5.digest("base64") });
  for await (let rest of bytes) {
    while (rest.length > 0) {
      const room = (count < EQUAL_PARTS ? PART_BYTES : LARGE_PART_BYTES) - length;
      if (room === 0) {
        yield { content: content(), isLast: false };
        [chunks, length, md5, count] = [[], 0, createHash("md5"), count + 1];
        continue;
      }
      const piece = rest.subarray(0, room);
      chunks.push(piece);
      md5.update(piece);
      length += piece.length;
      rest = rest.subarray(room);
    }
  }
  yield { content: content(), isLast: true };
}

/** Checks the token for a listing's next page. A missing or repeated one would truncate the listing or loop forever. */
function newToken(next: string | undefined, previous: string | undefined): string {
  if (!next || next === previous) throw new Error("the store cut a listing short, and gave no token to continue it");
  return next;
}
