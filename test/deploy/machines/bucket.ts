import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import type { Test } from "tap";
import { once } from "../../cluster/harness/wait.js";
import { BUCKET, seaweed } from "../../support/seaweedfs.js";
import type { Machine } from "./machine.js";
import { file } from "./site.js";

/**
 * Starts an S3 server. The machines have no link to the test's network, so each gets the server's address on its own
 * loopback, relayed through a socket in the shared folder.
 */
export async function startBucket(t: Test, shared: string) {
  const { env } = await seaweed(t);
  const { host, hostname, port } = new URL(env.AWS_ENDPOINT_URL);
  const sockets = new Set<Socket>();
  let isCut = false;
  const relay = createServer((socket) => {
    if (isCut) return void socket.destroy();
    sockets.add(socket);
    pipeline(socket, connect(Number(port), hostname), socket, () => sockets.delete(socket));
  });
  await once(relay.listen(join(shared, "s3.sock")), "listening");
  t.teardown(() => void relay.close());
  const filledIn = file("ini", /^BACKUP_TO=s3:/)
    .replace("s3://bucket", `s3://${BUCKET}`)
    .replace(/^(?:# )?(AWS_\w+)=.*/gm, (line, name: keyof typeof env) => (name in env ? `${name}=${env[name]}` : line));
  return {
    /** The page's settings for S3, with this server's address and key. */
    settings: `${filledIn}AWS_EC2_METADATA_DISABLED=true`,
    async connect(machine: Machine): Promise<void> {
      const proxy = "/usr/lib/systemd/systemd-socket-proxyd /mnt/test/s3.sock";
      await machine.run(`sudo systemd-run --quiet systemd-socket-activate --listen ${host} ${proxy}`);
    },
    /** Closes every connection of the machines, until `mend` is called. */
    cut(): void {
      isCut = true;
      for (const socket of sockets) socket.destroy();
    },
    mend(): void {
      isCut = false;
    },
  };
}
