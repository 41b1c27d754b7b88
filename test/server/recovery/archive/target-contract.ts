import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import type { Test } from "tap";
import type { Store } from "../../../../src/server/recovery/archive/store.js";

/** Checks the behaviour that every archive target (folder, S3) must have. @param target must be empty */
export async function checkTarget(t: Test, target: Store): Promise<void> {
  const read = (key: string, start = 0) => buffer(Readable.from(target.read(key, start)));
  t.same(await target.list(""), { files: [], folders: [] });
  t.same(await target.list("a/b"), { files: [], folders: [] });
  for (const key of ["a/2", "a/1", "a/b/3", "ab"]) await target.write(key, [Buffer.from(key)]);
  t.same(await target.list(""), { files: ["ab"], folders: ["a"] });
  t.same(await target.list("a"), { files: ["1", "2"], folders: ["b"] });
  t.equal((await read("a/b/3")).toString(), "a/b/3");
  t.equal((await read("a/b/3", 2)).toString(), "b/3");
  await t.rejects(read("a/missing"));

  const chunks = Array.from({ length: 18 }, () => randomBytes(1_000_000));
  await target.write("large", chunks);
  t.equal(await target.size("large"), 18_000_000);
  t.ok((await read("large")).equals(Buffer.concat(chunks)), "a multipart object is read back unchanged");
  function* failing() {
    yield* chunks;
    throw new Error("the source failed");
  }
  await t.rejects(target.write("a/half", failing()), /the source failed/);
  await target.remove("a", ["1", "never-there"]);
  t.same((await target.list("a")).files, ["2"], "a failed write leaves no object");
  target.close();
}
