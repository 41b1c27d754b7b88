import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Flips one bit in a stopped node's newest write-ahead log, early enough that valid records follow it. */
export function damageLog(dataDir: string): void {
  const folder = join(dataDir, "log");
  const name = readdirSync(folder)
    .filter((file) => file.endsWith(".log"))
    .sort()
    .at(-1);
  if (name === undefined) throw new Error("LevelDB writes ahead");
  const bytes = readFileSync(join(folder, name));
  const at = bytes.length >> 1;
  bytes[at] = (bytes[at] ?? 0) ^ 0x10;
  writeFileSync(join(folder, name), bytes);
}
