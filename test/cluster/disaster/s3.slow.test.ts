import t from "tap";
import { parseArchive } from "../../../src/server/config/parsers.js";
import { openTarget } from "../../../src/server/recovery/archive/target.js";
import { checkTarget } from "../../server/recovery/archive/target-contract.js";
import { BUCKET, seaweed, withoutSeaweed } from "../../support/seaweedfs.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { loseEveryDisk } from "./lose-every-disk.js";

t.test(
  "a cluster can be restored from an S3 archive after all its disks are lost",
  { skip: withoutSeaweed() },
  async (t) => {
    const { server, env } = await seaweed(t);
    await t.test("S3 works as an archive target", async (t) => {
      await checkTarget(t, await openTarget(parseArchive("BACKUP_TO", `s3://${BUCKET}/contract`, env)));
      t.match(await folio(["restore", "s3://no-such-bucket", "--dry-run"], env), { code: 1, stderr: /can't be read/ });
      const wrongKey = { ...env, AWS_SECRET_ACCESS_KEY: "wrong" };
      t.match(await folio(["restore", `s3://${BUCKET}`, "--dry-run"], wrongKey), { code: 1, stderr: /signature/ });
    });
    await loseEveryDisk(t, {
      env: { ...env, BACKUP_TO: `s3://${BUCKET}/folio` },
      // Pause the S3 server instead of stopping it: requests that hang are harder to handle than refused connections.
      fail: async () => {
        server.signal("SIGSTOP");
        return () => server.signal("SIGCONT");
      },
    });
  },
);
