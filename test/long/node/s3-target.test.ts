import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import t from "tap";
import { openTarget } from "../../../src/node/archive/target.js";
import { once } from "../../cluster/harness/wait.js";

/** Longer than any other request may be silent. */
const ASSEMBLY_MS = 6500;

t.test("a large object uploads successfully even when the S3 server is slow to assemble its parts", async (t) => {
  const store = createServer((request, response) => {
    const { searchParams } = new URL(request.url ?? "", "http://127.0.0.1");
    request.resume().on("end", () => {
      if (request.method !== "POST") response.setHeader("ETag", '"part"').end();
      else if (searchParams.has("uploads")) response.end("<Result><UploadId>1</UploadId></Result>");
      else setTimeout(() => response.end('<Result><ETag>"whole"</ETag></Result>'), ASSEMBLY_MS);
    });
  });
  await once(store.listen(0, "127.0.0.1"), "listening");
  const target = await openTarget({
    kind: "s3",
    bucket: "backups",
    path: "",
    region: "us-east-1",
    endpoint: `http://127.0.0.1:${(store.address() as AddressInfo).port}`,
    credentials: { accessKeyId: "id", secretAccessKey: "secret" },
  });
  t.teardown(() => {
    target.close();
    store.close();
  });
  await t.resolves(target.write("full.backup", [Buffer.alloc(8_388_608), Buffer.alloc(1)]));
});
