import { hash } from "node:crypto";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { Test } from "tap";
import { openTarget } from "../../../src/node/archive/target.js";
import { parseArchive } from "../../../src/node/config/parsers.js";
import { once } from "../../cluster/harness/wait.js";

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

/** A bucket on loopback that is as strict as Object Lock (an MD5 with every upload) and R2 (parts of equal size). */
export async function mockS3(t: Test) {
  const objects = new Map<string, Buffer>();
  const uploads = new Map<string, Buffer[]>();
  /** `intercept` returns true if it has dealt with the request. */
  const hooks = { intercept: (_request: S3Request, _response: ServerResponse): boolean => false };

  function list(prefix: string): string {
    const paths = [...objects.keys()].filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
    const items = [...new Set(paths.map((path) => path.replace(/\/.*/, "/")))].map((name) =>
      name.endsWith("/")
        ? `<CommonPrefixes><Prefix>${prefix}${name}</Prefix></CommonPrefixes>`
        : `<Contents><Key>${prefix}${name}</Key></Contents>`,
    );
    return `<ListBucketResult><IsTruncated>false</IsTruncated>${items.join("")}</ListBucketResult>`;
  }

  function complete(key: string, response: ServerResponse): unknown {
    const parts = uploads.get(key) ?? [];
    if (new Set(parts.slice(0, -1).map(({ length }) => length)).size > 1) {
      return refuse(response, 400, "InvalidPart", "All non-trailing parts must have the same length.");
    }
    objects.set(key, Buffer.concat(parts));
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

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams: query } = new URL(request.url ?? "", "http://127.0.0.1");
    const [method = "", key] = [request.method, pathname.split("/").slice(2).join("/")];
    const body = await buffer(request);
    if (hooks.intercept({ method, key, query }, response)) return undefined;
    if (key === "") return response.end(list(query.get("prefix") ?? ""));
    if (method === "GET" || method === "HEAD") return get(key, request, response);
    if (method === "POST" && !query.has("uploads")) return complete(key, response);
    if (method === "POST") uploads.set(key, []);
    else if (method === "DELETE") (query.has("uploadId") ? uploads : objects).delete(key);
    else if (request.headers["content-md5"] !== hash("md5", body, "base64")) {
      return refuse(
        response,
        400,
        "InvalidRequest",
        "Content-MD5 is required for requests with Object Lock parameters",
      );
    } else if (query.has("uploadId")) uploads.get(key)?.push(body);
    else objects.set(key, body);
    return response.setHeader("ETag", '"tag"').end(method === "POST" ? "<Result><UploadId>1</UploadId></Result>" : "");
  }

  const server = createServer((request, response) => void serve(request, response).catch(() => response.destroy()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = {
    BACKUP_TO: "s3://backups",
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
  return { objects, hooks, env, target };
}
