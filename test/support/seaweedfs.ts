import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CreateBucketCommand, PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import type { Test } from "tap";
import { isInstalled } from "../../bench/lib/child.js";
import { ServerProcess } from "../../bench/systems/server-process.js";
import { freePorts } from "../../cluster/free-ports.js";
import { skipUnless } from "./probes.js";

const HOST = "127.0.0.1";
const CREDENTIALS = { accessKeyId: "folio-test", secretAccessKey: "folio-test-secret" };
const WARM_UP_WRITES = 20;
export const BUCKET = "backups";

/** The `skip` option for tests that need S3. */
export function withoutSeaweed(): string | false {
  return skipUnless(isInstalled("weed"), "needs SeaweedFS (conda-forge: seaweedfs)");
}

/**
 * Starts SeaweedFS on loopback with an empty bucket, until the test ends.
 * @returns its process, and environment variables that point the AWS SDK at this server only
 */
export async function seaweed(t: Test) {
  const folder = mkdtempSync(join(tmpdir(), "folio-s3-"));
  const { accessKeyId: accessKey, secretAccessKey: secretKey } = CREDENTIALS;
  const identity = {
    name: "folio",
    credentials: [{ accessKey, secretKey }],
    actions: ["Admin", "Read", "List", "Write"],
  };
  writeFileSync(join(folder, "s3.json"), JSON.stringify({ identities: [identity] }));
  const ports = await freePorts(4, HOST);
  const listeners = ["master", "volume", "filer", "s3"].flatMap((name, at) => [
    `-${name}.port=${ports(at + 1).rest}`,
    `-${name}.port.grpc=${ports(at + 1).grpc}`,
  ]);
  const server = new ServerProcess(
    "weed",
    [
      "server",
      `-dir=${folder}`,
      `-ip=${HOST}`,
      `-ip.bind=${HOST}`,
      ...listeners,
      "-master.telemetry=false",
      "-master.peers=none",
      "-master.volumeSizeLimitMB=64",
      "-volume.max=50",
      `-filer.localSocket=${join(folder, "filer.sock")}`,
      "-s3",
      `-s3.config=${join(folder, "s3.json")}`,
      `-s3.localSocket=${join(folder, "s3.sock")}`,
      "-s3.port.iceberg=0",
    ],
    { cwd: folder },
  );
  t.teardown(async () => {
    await server.stop("SIGKILL");
    rmSync(folder, { recursive: true, force: true });
  });
  const endpoint = `http://${HOST}:${ports(4).rest}`;
  // The notice about future Node.js versions would end up in the test's output.
  process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] = "true";
  const settings = { endpoint, region: "us-east-1", forcePathStyle: true, maxAttempts: 1 };
  const client = new S3Client({ ...settings, credentials: { ...CREDENTIALS } });
  await server.waitUntil(() => client.send(new CreateBucketCommand({ Bucket: BUCKET })).then(() => true));
  // A new server accepts a write, and then stalls for about 15 s while it creates its volumes.
  for (let count = 0; count < WARM_UP_WRITES; count++) {
    const probe = { Bucket: BUCKET, Key: `warm-up/${count}`, Body: "x" };
    await server.waitUntil(() => client.send(new PutObjectCommand(probe)).then(() => true));
  }
  client.destroy();
  const env = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_ACCESS_KEY_ID: accessKey,
    AWS_SECRET_ACCESS_KEY: secretKey,
    AWS_EC2_METADATA_DISABLED: "true",
  };
  return { server, env };
}
