import { existsSync } from "node:fs";
import { readdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import fc from "fast-check";
import t from "tap";
import { DAY_MS } from "../../../../src/lib/time.js";
import type { Entry } from "../../../../src/raft/core/types.js";
import { loadConfig } from "../../../../src/server/config/config.js";
import {
  type ArchiveTarget,
  describeFailure,
  encodeSegment,
  listSegments,
  nameFull,
  nameSegment,
  prune,
  readCatalog,
  readSegment,
} from "../../../../src/server/recovery/archive/layout.js";
import { openTarget } from "../../../../src/server/recovery/archive/target.js";
import { addStrayFiles } from "../../../support/stray-files.js";
import { archiveWorld } from "./archived-node.js";
import { checkTarget } from "./target-contract.js";

const ID = "c".repeat(32);
const blockIdAt = (index: number) => ({ index, time: index, journalHash: "a".repeat(32), entryHash: "b".repeat(16) });

t.test("a directory works as an archive target, and is never created automatically", async (t) => {
  const { archive, path } = await archiveWorld(t);
  await checkTarget(t, await openTarget({ kind: "folder", path: archive }));
  const missing = await openTarget({ kind: "folder", path: path("unmounted") });
  await t.rejects(missing.list(""), /doesn't exist/);
  await t.rejects(missing.write("a/b", []), /doesn't exist/);
});

t.test("an archive segment round-trips, and any change to its bytes or name is detected", async (t) => {
  const holding = (bytes: Uint8Array) =>
    ({
      name: "memory",
      async *read() {
        yield bytes;
      },
    }) as unknown as ArchiveTarget;
  const payloads = fc.array(fc.uint8Array({ maxLength: 50 }), { minLength: 1, maxLength: 5 });
  const property = fc.asyncProperty(
    payloads,
    fc.integer({ min: 1, max: 2 ** 40 }),
    fc.nat(),
    async (list, first, at) => {
      const entries = list.map(
        (payload, n): Entry => ({
          index: first + n,
          term: 2,
          body: { kind: "command", payload: Buffer.from(payload) },
        }),
      );
      const segment = nameSegment(ID, { first, base: 0, block: blockIdAt(first + list.length - 1) });
      const bytes = encodeSegment(segment.key, entries);
      const flipped = bytes.map((byte, n) => (n === at % bytes.length ? byte ^ 1 : byte));
      const outcomes = await Promise.allSettled([
        readSegment(holding(flipped), segment),
        readSegment(holding(bytes.subarray(0, at % bytes.length)), segment),
        readSegment(holding(bytes), nameSegment(ID, { ...segment, base: 1 })),
      ]);
      const isNamed = outcomes.every(
        (one) => one.status === "rejected" && /^memory\/c+\/log.* is damaged/.test(one.reason.message),
      );
      return isNamed && JSON.stringify(await readSegment(holding(bytes), segment)) === JSON.stringify(entries);
    },
  );
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 200 }));
});

t.test(
  "pruning keeps everything needed to restore to the retention cutoff, and always keeps the newest full backup",
  async (t) => {
    const { archive } = await archiveWorld(t);
    const target = await openTarget({ kind: "folder", path: archive });
    for (const index of [10, 1500, 2_000_000]) {
      await target.write(nameFull(ID, 1, { index, takenAt: index, block: blockIdAt(index) }).key, []);
    }
    for (const index of [900, 1400, 1600, 1_999_000, 2_000_100]) {
      await target.write(nameSegment(ID, { first: index, base: 10, block: blockIdAt(index) }).key, []);
    }
    await writeFile(join(archive, ID, "full", "notes.txt"), "");
    // Prunes, and returns the indexes of the remaining full backups, of the remaining segments, and of the archive's
    // end. In this test, an object's time equals its index.
    const after = async (cutoff: number) => {
      const cluster = async () => (await readCatalog(target)).clusters[0] ?? Promise.reject(new Error("it is gone"));
      await prune(target, await cluster(), { keepMs: 3_000_000 - cutoff, now: 3_000_000 });
      const { fulls, end } = await cluster();
      const segments = await listSegments(target, ID, 0);
      return [fulls.map(({ index }) => index), segments.map(({ block }) => block.index), end.index];
    };
    t.same(await after(1499), [[10, 1500, 2_000_000], [900, 1400, 1600, 1_999_000, 2_000_100], 2_000_100]);
    t.same(await after(1500), [[1500, 2_000_000], [1600, 1_999_000, 2_000_100], 2_000_100]);
    t.same(await after(3_000_000), [[2_000_000], [2_000_100], 2_000_100]);
    t.ok((await readdir(join(archive, ID, "full"))).includes("notes.txt"), "unrelated files are kept");
  },
);

t.test("stray files in an archive are neither read nor deleted", async (t) => {
  const { archive } = await archiveWorld(t);
  const target = await openTarget({ kind: "folder", path: archive });
  for (const index of [10, 5000]) {
    await target.write(nameFull(ID, 1, { index, takenAt: index, block: blockIdAt(index) }).key, []);
  }
  const [old, last] = [900, 5100].map(
    (index) => nameSegment(ID, { first: index, base: 10, block: blockIdAt(index) }).key,
  );
  const partial = `${old}.0123abcd.partial`;
  for (const key of [old, last, partial, `${ID}/retired-5100`]) await target.write(key ?? "", []);
  const read = async () => [await readCatalog(target), await listSegments(target, ID, 0)] as const;
  const before = await read();
  const notes = [join(dirname(partial), "2026 notes.txt"), join(ID, "full", "1-1-notes.partial")];
  for (const name of notes) await writeFile(join(archive, name), "");
  const strays = [...addStrayFiles(archive), ...notes];
  t.strictSame(await read(), before);
  const now = 5000 + 2 * DAY_MS;
  await target.write(nameFull(ID, 1, { index: 5100, takenAt: now, block: blockIdAt(5100) }).key, []);
  for (const cluster of (await readCatalog(target)).clusters) await prune(target, cluster, { keepMs: 1, now });
  const isThere = (name = "") => existsSync(join(archive, name));
  t.same([old, partial, last].map(isThere), [false, false, true]);
  t.same(strays.filter(isThere), strays);
});

t.test("the S3 library's errors for missing settings name those settings", async (t) => {
  // A real client without a key would go on to ask the machine's metadata service, so these are copies of its errors.
  const noKey = Object.assign(new Error("Could not load credentials from any providers"), {
    name: "CredentialsProviderError",
  });
  t.match(describeFailure(noKey), /any providers: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY$/);
  t.match(describeFailure(new Error("Region is missing")), /set AWS_REGION or AWS_ENDPOINT_URL.* AWS_ACCESS_KEY_ID/);
  t.equal(describeFailure(new Error("Access Denied.")), "Access Denied");
});

t.test("BACKUP_TO accepts a directory or an S3 URL, and AWS settings only apply to S3", async (t) => {
  const keys = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret", AWS_ENDPOINT_URL: "http://127.0.0.1:1" };
  t.match(loadConfig({ BACKUP_TO: "s3://backups/a/b/", ...keys }).archive, {
    bucket: "backups",
    path: /^a\/b$/,
    region: "us-east-1",
  });
  t.same(loadConfig({ BACKUP_TO: "C:/backups", AWS_ENDPOINT_URL: "?" }).archive, {
    kind: "folder",
    path: "C:/backups",
  });
  for (const text of ["gs://backups", "s3://", "s3:/backups", "s3://id:secret@backups", "https://s3.example/backups"]) {
    t.throws(
      () => loadConfig({ BACKUP_TO: text }),
      /^BACKUP_TO is not a valid location; expected a folder, or s3:/,
      text,
    );
  }
  t.throws(() => loadConfig({ BACKUP_TO: "s3://backups", AWS_ACCESS_KEY_ID: "id" }), /AWS_SECRET_ACCESS_KEY is empty/);
  t.throws(
    () => loadConfig({ BACKUP_TO: "s3://backups", AWS_ENDPOINT_URL: "minio:9000" }),
    /AWS_ENDPOINT_URL is not a URL/,
  );
});
