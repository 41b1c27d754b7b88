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
import type { ArchiveLocation } from "../config/parsers.js";
import type { ArchiveTarget, Bytes, Listing } from "./layout.js";

/** A request fails after this long without a connection, or without a byte moving. */
const IDLE_TIMEOUT_MS = 5000;
/** Assembling a large object can take the server a while. */
const COMPLETE_TIMEOUT_MS = 300_000;
const PART_BYTES = 8_388_608;
/** An object has at most 10 000 parts, so parts grow by PART_BYTES after this many. */
const PARTS_PER_SIZE = 1000;
const DELETES_AT_ONCE = 16;

// The SDK would print a multi-line notice about future Node.js versions into the node's JSON log.
process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] ??= "true";

/** An archive in a bucket of S3 or a compatible store. */
export class S3Target implements ArchiveTarget {
  readonly name: string;
  readonly #client: S3Client;
  /** For completing an upload, because the idle timeout can't be set per request. */
  readonly #slowClient: S3Client;
  readonly #bucket: string;
  readonly #root: string;

  constructor({ bucket, path, region, endpoint, credentials }: Extract<ArchiveLocation, { kind: "s3" }>) {
    this.name = `s3://${bucket}${path === "" ? "" : `/${path}`}`;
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
    const files: string[] = [];
    const folders: string[] = [];
    let token: string | undefined;
    do {
      const request = { Bucket: this.#bucket, Prefix: prefix, Delimiter: "/", ContinuationToken: token };
      const page = await this.#client.send(new ListObjectsV2Command(request));
      // A web server that answers 200 to everything must not pass for an empty archive.
      if (page.IsTruncated === undefined && page.Name === undefined) throw new Error("the response is not from S3");
      for (const { Key = "" } of page.Contents ?? []) files.push(Key.slice(prefix.length));
      for (const { Prefix = "" } of page.CommonPrefixes ?? []) folders.push(Prefix.slice(prefix.length, -1));
      token = page.IsTruncated === true ? page.NextContinuationToken : undefined;
    } while (token !== undefined);
    return { files: files.sort(), folders: folders.sort() };
  }

  async size(key: string): Promise<number> {
    return (await this.#client.send(new HeadObjectCommand(this.#object(key)))).ContentLength ?? 0;
  }

  /** Reads in ranges, so that a slow reader doesn't hold a connection until it times out. */
  async *read(key: string): AsyncIterable<Uint8Array> {
    for (let offset = 0, size = 1; offset < size; ) {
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
      for await (const { body, isLast } of partsOf(bytes)) {
        if (isLast && uploadId === undefined) {
          await this.#client.send(new PutObjectCommand({ ...object, Body: body }));
          return;
        }
        uploadId ??= (await this.#client.send(new CreateMultipartUploadCommand(object))).UploadId;
        const part = { ...object, UploadId: uploadId, PartNumber: parts.length + 1, Body: body };
        const { ETag } = await this.#client.send(new UploadPartCommand(part));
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

  /** Deletes one by one: the bulk call needs a checksum on which stores disagree. */
  async remove(folder: string, names: readonly string[]): Promise<void> {
    const remove = (name: string) => this.#client.send(new DeleteObjectCommand(this.#object(`${folder}/${name}`)));
    for (let at = 0; at < names.length; at += DELETES_AT_ONCE) {
      await Promise.all(names.slice(at, at + DELETES_AT_ONCE).map(remove));
    }
  }

  close(): void {
    this.#client.destroy();
    this.#slowClient.destroy();
  }
}

/** Yields at least one part. */
async function* partsOf(bytes: Bytes): AsyncGenerator<{ readonly body: Buffer; readonly isLast: boolean }> {
  let chunks: Uint8Array[] = [];
  let length = 0;
  let count = 0;
  for await (const chunk of bytes) {
    if (length >= PART_BYTES * (1 + Math.floor(count / PARTS_PER_SIZE))) {
      yield { body: Buffer.concat(chunks), isLast: false };
      [chunks, length, count] = [[], 0, count + 1];
    }
    chunks.push(chunk);
    length += chunk.length;
  }
  yield { body: Buffer.concat(chunks), isLast: true };
}
