import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import t from "tap";
import {
  listSegments,
  nameFull,
  nameSegment,
  prune,
  readCatalog,
} from "../../../src/server/recovery/archive/layout.js";
import { withRetries } from "../../../src/server/recovery/archive/store.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { archiveWorld, drawAndStop } from "../recovery/archive/archived-node.js";
import { DIRECTORY_BUCKET, mockS3, refuse } from "../recovery/archive/mock-s3.js";
import { checkTarget } from "../recovery/archive/target-contract.js";

/** How long the mock takes to complete a multipart upload. It exceeds the idle timeout of all other S3 requests. */
const ASSEMBLY_MS = 6500;
const ID = "c".repeat(32);
const blockIdAt = (index: number) => ({ index, time: index, journalHash: "a".repeat(32), entryHash: "b".repeat(16) });

t.test("a large object uploads successfully even when the S3 server is slow to assemble its parts", async (t) => {
  const { hooks, target } = await mockS3(t);
  hooks.intercept = ({ method, query }, response) => {
    if (method !== "POST" || query.has("uploads")) return false;
    setTimeout(() => response.end('<Result><ETag>"whole"</ETag></Result>'), ASSEMBLY_MS);
    return true;
  };
  await t.resolves(target.write("full.backup", [Buffer.alloc(8_388_608), Buffer.alloc(1)]));
});

t.test("a bucket that requires an MD5 and parts of equal size works as an archive target", async (t) => {
  const { target, objects } = await mockS3(t);
  const uneven = [9_000_000, 1, 20_000_000, 0, 300].map((size) => randomBytes(size));
  await target.write("uneven", uneven);
  t.ok(objects.get("uneven")?.equals(Buffer.concat(uneven)));
  objects.clear();
  await checkTarget(t, target);
});

// A directory bucket (S3 Express) lists its objects in no particular order, and answers 501 to an upload with an MD5.
for (const bucket of [DIRECTORY_BUCKET, "backups"]) {
  t.test(`a directory bucket named ${bucket} works as an archive target`, async (t) => {
    await checkTarget(t, (await mockS3(t, { isDirectory: true, bucket })).target);
  });

  t.test(`the first write to a directory bucket named ${bucket} may be large`, async (t) => {
    for (const size of [3_000_000, 18_000_000]) {
      const { target, objects } = await mockS3(t, { isDirectory: true, bucket });
      const bytes = randomBytes(size);
      await target.write("large", [bytes]);
      t.ok(objects.get("large")?.equals(bytes), `${size} bytes`);
    }
  });
}

t.test("a store that rejects an MD5 isn't sent one with every write", async (t) => {
  const { target, hooks } = await mockS3(t, { isDirectory: true });
  const keys: string[] = [];
  hooks.intercept = ({ key }) => {
    keys.push(key);
    return false;
  };
  for (const key of ["a", "b", "c"]) await target.write(key, [Buffer.from(key)]);
  t.same(keys, ["a", "a", "b", "c"]);
});

t.test("a one-off 501 response doesn't stop later writes to a bucket that requires an MD5", async (t) => {
  const { target, hooks } = await mockS3(t);
  let requests = 0;
  hooks.intercept = (_, response) => ++requests === 1 && refuse(response, 501, "NotImplemented", "Not now.");
  await t.rejects(target.write("a", [Buffer.from("a")]), /Content-MD5 is required/);
  await t.resolves(target.write("a", [Buffer.from("a")]));
});

t.test("a restore reads a directory bucket that has unfinished uploads", async (t) => {
  const world = await archiveWorld(t);
  for (let runs = 0; runs < 3; runs++) await drawAndStop(world, "old", 5);
  const { target, uploads, env } = await mockS3(t, { isDirectory: true, bucket: DIRECTORY_BUCKET });
  for (const key of await world.objects()) await target.write(key, [await readFile(join(world.archive, key))]);
  const catalog = await readCatalog(target);
  uploads.set(`${ID}/full/first.backup`, []).set(`${catalog.clusters[0]?.id}/log/999999/999/last.log`, []);
  t.same(await readCatalog(target), catalog);
  t.match(await folio(["restore", env.BACKUP_TO, "--dry-run"], env), { code: 0, stdout: /proposed_safety_distance/ });
});

t.test("pruning leaves locked objects for later, but reports other refusals", async (t) => {
  const { target, hooks } = await mockS3(t);
  for (const index of [10, 1500, 5000]) {
    await target.write(nameFull(ID, 1, { index, takenAt: index, block: blockIdAt(index) }).key, []);
  }
  for (const index of [900, 1600, 2500, 3500, 5100]) {
    await target.write(nameSegment(ID, { first: index, base: 10, block: blockIdAt(index) }).key, []);
  }
  const cluster = async () => (await readCatalog(target)).clusters[0] ?? Promise.reject(new Error("it is gone"));
  let refusals = 0;
  hooks.intercept = ({ method, key }, response) => {
    if (method !== "DELETE" || Number.parseInt(key.split("/").at(-1) ?? "", 10) < 1500) return false;
    refusals++;
    return refuse(response, 403, "AccessDenied", "Access Denied because object protected by object lock.");
  };
  await prune(target, await cluster(), { keepMs: 4000, now: 10_000 });
  t.match((await cluster()).fulls, [{ index: 1500 }, { index: 5000 }]);
  t.match(await listSegments(target, ID, 0), [{ first: 1600 }, { first: 2500 }, { first: 3500 }, { first: 5100 }]);
  t.equal(refusals, 2, "pruning stops at the first locked segment");

  hooks.intercept = ({ method }, response) => method === "DELETE" && refuse(response, 403, "AccessDenied", "Denied");
  await t.rejects(prune(target, await cluster(), { keepMs: 4000, now: 10_000 }), /Denied/);
});

t.test("a repeated write of a locked object succeeds only if the object is there", async (t) => {
  const { target, hooks } = await mockS3(t);
  await target.write("stored", [Buffer.from("a")]);
  hooks.intercept = ({ method }, response) =>
    method === "PUT" && refuse(response, 409, "ObjectLockedByBucketPolicy", "The object is locked.");
  await t.resolves(target.write("stored", [Buffer.from("a")]));
  await t.rejects(target.write("new", [Buffer.from("a")]), /locked/);
});

t.test("a truncated listing without a new token is an error", async (t) => {
  const { target, hooks } = await mockS3(t);
  for (const token of ["", "<NextContinuationToken>same</NextContinuationToken>"]) {
    hooks.intercept = (_, response) => {
      response.end(`<ListBucketResult><IsTruncated>true</IsTruncated>${token}</ListBucketResult>`);
      return true;
    };
    await t.rejects(target.list(""), /cut a listing short/);
  }
});

t.test("an interrupted read resumes at the same offset", async (t) => {
  const { target, hooks, objects } = await mockS3(t);
  const bytes = randomBytes(18_000_000);
  objects.set("large", bytes);
  let requests = 0;
  hooks.intercept = (_, response) => {
    if (++requests % 2 === 1) return false;
    response.writeHead(206, { "Content-Length": 1000 }).write("half", () => response.destroy());
    return true;
  };
  const patient = withRetries(target, (message) => new Error(message), [0, 0]);
  t.ok((await buffer(Readable.from(patient.read("large")))).equals(bytes));
  t.equal(requests, 5, "three ranges were requested, and two of them were retried");
});

t.test("a restore retries a flaky store, and names an object that stays unreadable", async (t) => {
  const world = await archiveWorld(t);
  for (let runs = 0; runs < 3; runs++) await drawAndStop(world, "old", 5);
  const { objects, hooks, env } = await mockS3(t);
  for (const key of await world.objects()) objects.set(key, await readFile(join(world.archive, key)));
  const restore = () => folio(["restore", env.BACKUP_TO, "--dry-run"], env);

  const attempts = new Map<string, number>();
  hooks.intercept = ({ key, query }, response) => {
    const name = key || (query.get("prefix") ?? "");
    attempts.set(name, (attempts.get(name) ?? 0) + 1);
    return Number(attempts.get(name)) <= 2 && refuse(response, 503, "SlowDown", "Please reduce your request rate.");
  };
  t.match(await restore(), { code: 0, stdout: /proposed_safety_distance/ });

  const [full = "", segment = ""] = await world.objects();
  for (const [victim, status, code] of [
    [full, 403, "InvalidObjectState"],
    [segment, 500, "InternalError"],
  ] as const) {
    hooks.intercept = ({ key }, response) => key === victim && refuse(response, status, code, "Not now.");
    const { code: exitCode, stderr } = await restore();
    t.equal(exitCode, 1);
    t.match(stderr, `s3://backups/${victim} can't be read: Not now`);
    t.notMatch(stderr, /^\s+at /m);
  }
});
