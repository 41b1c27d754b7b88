import { hash } from "node:crypto";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { Test } from "tap";
import { parseArchive } from "../../../../src/server/config/parsers.js";
import { openTarget } from "../../../../src/server/recovery/archive/target.js";
import { once } from "../../../cluster/harness/wait.js";

export interface S3Request {
  readonly method: string;
  /** "" for a listing. */
  readonly key: string;
  readonly query: URLSearchParams;
}

export function refuse(response: ServerResponse, status: number, code: string, message: string): true {
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
  return true;
}

/** The SDK recognises a directory bucket by this suffix, and opens a session for it. */
export const DIRECTORY_BUCKET = "backups--use1-az4--x-s3";
const SESSION = `<CreateSessionResult><Credentials><SessionToken>session</SessionToken><AccessKeyId>id</AccessKeyId>
<SecretAccessKey>secret</SecretAccessKey><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></CreateSessionResult>`;
const NO_MD5 = "This bucket does not support Content Md5 header.";

/** Like a directory bucket, returns short pages in no lexical order. */
function unorderedPage(items: readonly string[], query: URLSearchParams): string {
  const next = Number(query.get("continuation-token")) + 2;
  const token = next < items.length ? `<NextContinuationToken>${next}</NextContinuationToken>` : "";
  const page = items
    .toSorted()
    .reverse()
    .slice(next - 2, next);
  return `<IsTruncated>${token !== ""}</IsTruncated>${token}${page.join("")}`;
}

/**
 * A mock S3 bucket on loopback. It combines the strictest rules of real services: like S3 with Object Lock it requires
 * an MD5 with every upload, and like Cloudflare R2 it requires parts of equal size.
 * @param isDirectory makes it behave as the SDK's documentation describes directory buckets, which reject an MD5
 */
export async function mockS3(t: Test, { isDirectory = false, bucket = "backups" } = {}) {
  const objects = new Map<string, Buffer>();
  const uploads = new Map<string, Buffer[]>();
  /** `intercept` returns true if it has dealt with the request. */
  const hooks = { intercept: (_request: S3Request, _response: ServerResponse): boolean => false };

  function list(query: URLSearchParams, response: ServerResponse): unknown {
    if (isDirectory && query.get("prefix")?.endsWith("/") === false) {
      return refuse(response, 400, "InvalidRequest", "Only prefixes that end in a delimiter are supported.");
    }
    const prefix = query.get("prefix") ?? "";
    // A directory bucket also lists the folders of unfinished uploads.
    const unfinished = isDirectory ? [...uploads.keys()].map((key) => key.replace(/[^/]*$/, "")) : [];
    const paths = [...objects.keys(), ...unfinished.filter((folder) => folder !== prefix)]
      .filter((key) => key.startsWith(prefix))
      .map((key) => key.slice(prefix.length));
    const items = [...new Set(paths.map((path) => path.replace(/\/.*/, "/")))].map((name) =>
      name.endsWith("/")
        ? `<CommonPrefixes><Prefix>${prefix}${name}</Prefix></CommonPrefixes>`
        : `<Contents><Key>${prefix}${name}</Key></Contents>`,
    );
    const page = isDirectory ? unorderedPage(items, query) : `<IsTruncated>false</IsTruncated>${items.join("")}`;
    return response.end(`<ListBucketResult>${page}</ListBucketResult>`);
  }

  function complete(key: string, response: ServerResponse): unknown {
    const parts = uploads.get(key) ?? [];
    if (new Set(parts.slice(0, -1).map(({ length }) => length)).size > 1) {
      return refuse(response, 400, "InvalidPart", "All non-trailing parts must have the same length.");
    }
    objects.set(key, Buffer.concat(parts));
    uploads.delete(key);
    return response.end('<Result><ETag>"whole"</ETag></Result>');
  }

  function get(key: string, { headers, method }: IncomingMessage, response: ServerResponse): unknown {
    const bytes = objects.get(key);
    if (bytes === undefined) return refuse(response, 404, "NoSuchKey", "The specified key does not exist.");
    if (method === "HEAD") return response.setHeader("Content-Length", bytes.length).end();
    const [first = 0, last = 0] = (headers.range ?? "").slice("bytes=".length).split("-").map(Number);
    const range = bytes.subarray(first, last + 1);
    response.writeHead(206, { "Content-Range": `bytes ${first}-${first + range.length - 1}/${bytes.length}` });
    return response.end(range);
  }

  function put({ key, query }: S3Request, { headers }: IncomingMessage, body: Buffer, response: ServerResponse) {
    if (isDirectory && "content-md5" in headers) return refuse(response, 501, "NotImplemented", NO_MD5);
    if (!isDirectory && headers["content-md5"] !== hash("md5", body, "base64")) {
      const message = "Content-MD5 is required for requests with Object Lock parameters";
      return refuse(response, 400, "InvalidRequest", message);
    }
    if (headers["x-amz-content-sha256"] !== hash("sha256", body)) {
      return refuse(response, 400, "XAmzContentSHA256Mismatch", "The signature doesn't cover the body.");
    }
    if (query.has("uploadId")) uploads.get(key)?.push(body);
    else objects.set(key, body);
    return response.setHeader("ETag", '"tag"').end();
  }

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams: query } = new URL(request.url ?? "", "http://127.0.0.1");
    // At an IP address, the SDK puts two slashes after a directory bucket's name.
    const [method = "", key] = [request.method, pathname.replace(/^\/[^/]*\/{0,2}/, "")];
    const body = await buffer(request);
    if (hooks.intercept({ method, key, query }, response)) return undefined;
    if (query.has("session")) return response.end(SESSION);
    if (key === "") return list(query, response);
    if (method === "GET" || method === "HEAD") return get(key, request, response);
    if (method === "PUT") return put({ method, key, query }, request, body, response);
    if (method === "POST" && !query.has("uploads")) return complete(key, response);
    if (method === "POST") uploads.set(key, []);
    else (query.has("uploadId") ? uploads : objects).delete(key);
    return response.end(method === "POST" ? "<Result><UploadId>1</UploadId></Result>" : "");
  }

  const server = createServer((request, response) => void serve(request, response).catch(() => response.destroy()));
  // The SDK sends `Expect: 100-continue` before a large body. Like S3, reject a bad header before reading the body.
  server.on("checkContinue", (request, response) => {
    if (isDirectory && "content-md5" in request.headers) return void refuse(response, 501, "NotImplemented", NO_MD5);
    response.writeContinue();
    server.emit("request", request, response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = {
    BACKUP_TO: `s3://${bucket}`,
    AWS_ENDPOINT_URL: endpoint,
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_ACCESS_KEY_ID: "id",
    AWS_SECRET_ACCESS_KEY: "secret",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  const target = await openTarget(parseArchive("BACKUP_TO", env.BACKUP_TO, env));
  t.teardown(() => {
    target.close();
    server.close().closeAllConnections();
  });
  return { objects, uploads, hooks, env, target };
}
