import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { existsSync } from "node:fs";
import { rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ReportProblems } from "../../lib/access-problem.js";
import { createFile, publishFile, syncDirectory } from "../../lib/atomic-file.js";
import { systemRandomness } from "../../lib/system-clock.js";
import { errorText } from "../../lib/thrown.js";
import type { CheckpointSigner } from "../api/backend.js";
import { Problem } from "../api/schema/problem.js";
import type { Config } from "../config/config.js";
import { readTextFile } from "./bootstrap/read-text.js";

const FILE = "checkpoint-key.pem";
const SOURCE = "signing key";
/** `folio doctor` sees within this time that a file was repaired. */
const RECHECK_MS = 10_000;

function parseKey(pem: string): KeyObject | undefined {
  try {
    return createPrivateKey(pem);
  } catch {
    // OpenSSL's error messages mean nothing to an operator.
    return undefined;
  }
}

function publicKeyOf(key: KeyObject): string {
  return createPublicKey(key).export({ type: "spki", format: "der" }).toString("base64");
}

const signInPool = promisify(sign);

/**
 * Signs in the thread pool, because a report can have megabytes.
 * @param publicKey the key's, if the caller has it. Deriving it costs more than a signature.
 */
export async function signedWith(
  key: KeyObject,
  text: string,
  publicKey = publicKeyOf(key),
): ReturnType<CheckpointSigner["sign"]> {
  const signature = await signInPool(null, Buffer.from(text), key);
  return { publicKey, signature: signature.toString("base64") };
}

/** @returns the key, or why the file is unusable. The reason never shows the file's contents. */
async function readKey(path: string): Promise<KeyObject | string> {
  try {
    const found = await stat(path);
    // Reading a pipe or a device might never end.
    if (!found.isFile()) return found.isDirectory() ? "is a folder, not a file" : "is not a regular file";
    const pem = await readTextFile(path);
    const key = parseKey(pem);
    if (key?.asymmetricKeyType === "ed25519") return key;
    if (pem.includes("ENCRYPTED")) return "is protected by a passphrase";
    return "does not contain a PEM-encoded Ed25519 private key";
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOENT" ? "does not exist" : `is unusable (${errorText(error)})`;
  }
}

/**
 * The Ed25519 key that this node signs checkpoints and reports with: the one in SIGNING_KEY_FILE, or without that
 * setting a file in the data directory, which is created on first use. A bad file only makes signing fail. No other key
 * takes its place, because an auditor would reject what that key signs.
 */
export class CheckpointKey implements CheckpointSigner {
  readonly isConfigured: boolean;
  publicKey: string | undefined;
  readonly #dataDir: string;
  readonly #path: string;
  readonly #report: ReportProblems;
  /** Kept until the node stops, so that a report and its checkpoint are always signed with the same key. */
  #key: Promise<KeyObject> | undefined;

  constructor({ dataDir, signingKeyFile }: Pick<Config, "dataDir" | "signingKeyFile">, report: ReportProblems) {
    this.#dataDir = dataDir;
    this.isConfigured = signingKeyFile !== "";
    this.#path = signingKeyFile || join(dataDir, FILE);
    this.#report = report;
  }

  async sign(text: string): Promise<{ readonly publicKey: string; readonly signature: string }> {
    return signedWith(await this.#load(), text, this.publicKey);
  }

  /** Reads the file now, and again until it is usable, so that the log and `folio doctor` know before a month's close. */
  watch(stopping: AbortSignal): void {
    this.check();
    const timer = setInterval(() => this.check(), RECHECK_MS).unref();
    stopping.addEventListener("abort", () => clearInterval(timer));
  }

  /** Doesn't wait for the file, which may be on a mount that hangs. A problem is reported instead of thrown. */
  check(): void {
    if (this.#isToBeCreated()) this.#report(SOURCE, []);
    else this.#load().catch(() => undefined);
  }

  #isToBeCreated(): boolean {
    return !this.isConfigured && !existsSync(this.#path);
  }

  #load(): Promise<KeyObject> {
    this.#key ??= this.#readOrCreate().catch((error: unknown) => {
      // A failure isn't cached, so a repaired file is picked up.
      this.#key = undefined;
      throw error;
    });
    return this.#key;
  }

  async #readOrCreate(): Promise<KeyObject> {
    if (this.#isToBeCreated()) await this.#create(this.#path);
    const key = await readKey(this.#path);
    if (typeof key !== "string") {
      this.#report(SOURCE, []);
      this.publicKey = publicKeyOf(key);
      return key;
    }
    const name = this.isConfigured ? "SIGNING_KEY_FILE" : FILE;
    const problem = `checkpoints and reports can't be signed: ${name} (${this.#path}) ${key}`;
    const remedy = this.isConfigured
      ? "put the cluster's signing key there, unencrypted and readable by the node's user"
      : "restore the file, or delete it to get a new key";
    this.#report(SOURCE, [{ cause: "signing_key", problem, remedy }]);
    // Any reader can get this message, so it leaves out the path, which a system error in the reason would repeat.
    const reason = key.replaceAll(this.#path, name);
    throw new Problem("NOT_EXECUTED", `This node cannot sign checkpoints: ${name} ${reason}.`, { kind: "cannotSign" });
  }

  /** The file gets its name only once it is complete. In a race, the first key wins. */
  async #create(path: string): Promise<void> {
    const { privateKey } = generateKeyPairSync("ed25519");
    const partial = `${path}.${systemRandomness.id()}.partial`;
    await createFile(partial, privateKey.export({ type: "pkcs8", format: "pem" }).toString());
    await publishFile(partial, path, "fail").catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== "EEXIST") throw error;
      await rm(partial, { force: true });
      await syncDirectory(this.#dataDir);
    });
  }
}
