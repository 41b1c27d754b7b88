import { readFileSync } from "node:fs";
import t from "tap";

/** Collects a file's static imports, transitively. */
function loadedWith(file: URL, seen = new Map<string, string>()): ReadonlyMap<string, string> {
  if (seen.has(file.href)) return seen;
  const source = readFileSync(file, "utf8");
  seen.set(file.href, source);
  for (const [, path = ""] of source.matchAll(/^(?:import|\} from|import .* from) "(\.\/[^"]+)";$/gm)) {
    loadedWith(new URL(path, file), seen);
  }
  return seen;
}

t.test("the CLI starts without loading the server, storage or gRPC modules", async (t) => {
  const loaded = loadedWith(new URL(import.meta.resolve("#folio")));
  t.ok(loaded.size > 3);
  for (const [file, source] of loaded) {
    t.notMatch(source, /^(?:import .*|\} )from "(?:level|@grpc\/grpc-js|@node-rs\/crc32)";$/m, file);
    t.notMatch(source, /fastify/, file);
  }
});
