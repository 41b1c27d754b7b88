import type { ArchiveTarget, Bytes } from "../../../src/server/recovery/archive/layout.js";

export type Objects = Map<string, Buffer>;
/** Decides when a call to the object store runs, and whether it fails. Tests use it to inject delays and errors. */
export type Delivery = <Result>(call: () => Result, isWrite?: boolean) => Promise<Result>;

/** An in-memory object store for the archive. `written` is called just before each write takes effect. */
export function memoryTarget(
  objects: Objects,
  deliver: Delivery,
  written?: (key: string, bytes: Buffer) => void,
): ArchiveTarget {
  const get = (key: string) => {
    const bytes = objects.get(key);
    if (bytes === undefined) throw new Error(`there is no object ${key}`);
    return bytes;
  };
  const list = (folder: string) => {
    const prefix = folder === "" ? "" : `${folder}/`;
    const paths = [...objects.keys()].filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
    const folders = paths.filter((path) => path.includes("/")).map((path) => path.slice(0, path.indexOf("/")));
    return { files: paths.filter((path) => !path.includes("/")).sort(), folders: [...new Set(folders)].sort() };
  };
  return {
    name: "simulated",
    list: (folder) => deliver(() => list(folder)),
    size: (key) => deliver(() => get(key).length),
    async *read(key) {
      yield await deliver(() => get(key));
    },
    async write(key: string, bytes: Bytes) {
      const chunks: Uint8Array[] = [];
      for await (const chunk of bytes) chunks.push(chunk);
      const whole = Buffer.concat(chunks);
      await deliver(() => {
        written?.(key, whole);
        objects.set(key, whole);
      }, true);
    },
    remove: (folder, names) =>
      deliver(() => {
        for (const name of names) objects.delete(`${folder}/${name}`);
      }),
    close: () => undefined,
  };
}
