import { CLUSTER, SETTINGS } from "./everyday/cluster.js";
import { APPLIED_FILES, CHECK_DIGITS, DEFINITIONS, LETTERS, RANGES, TYPED_COUNTERS } from "./everyday/definitions.js";
import { FILES } from "./everyday/files.js";
import { RPC_LINES } from "./everyday/grpc.js";
import { DOCUMENT_IDS, GIVEN_UP_IMPORT, LISTS, LOOK_ALIKES, UNFINISHED_IMPORT } from "./everyday/imports.js";
import { BILLING_RUN, DATE_ORDER, MULTI_SITE, NUMBERS } from "./everyday/numbers.js";
import { PERIODS, READS } from "./everyday/reports.js";
import { NEW_SHARED, TENANTS } from "./everyday/tenants.js";
import { type Call, keyOf, type Scenario, toRpc } from "./scenario.js";

// The blocks in everyday/ have one call per line. A leading ! marks those that fail in today's build. "-o *" stands for
// one call per output format, and paths are below /api/v1 unless they start with a slash.

/** The order matters, because later blocks use the sequences of earlier ones. */
const LINES = [
  LISTS,
  DOCUMENT_IDS,
  UNFINISHED_IMPORT,
  GIVEN_UP_IMPORT,
  NUMBERS,
  DEFINITIONS,
  RANGES,
  CHECK_DIGITS,
  PERIODS,
  READS,
  TENANTS,
  LETTERS,
  TYPED_COUNTERS,
  APPLIED_FILES,
  MULTI_SITE,
  SETTINGS,
  RPC_LINES,
  // These come late, because their last formats overlap most others.
  LOOK_ALIKES,
  CLUSTER,
  DATE_ORDER,
  BILLING_RUN,
  NEW_SHARED,
]
  .flatMap((block) => block.trim().split("\n"))
  .flatMap((line) => (line.endsWith("-o *") ? ["json", "csv", "table"].map((form) => line.slice(0, -1) + form) : line));

function toCall(line: string): Call {
  const title = line.replace(/^! /, "");
  const [method = "", ...words] = title.split(" ");
  if (method === "folio") return { title, words };
  if (method === "gRPC") return toRpc(words.join(" "));
  const [path = "", body] = words;
  const headers = { "x-api-key": keyOf("erp-admin") };
  return { title, method, path: path.startsWith("/") ? path : `/api/v1/${path}`, headers, body };
}

/** What scripts and operators do, from importing old lists to reading the metrics. */
export const EVERYDAY: Scenario = { now: "2026-03-16T10:00:00Z", files: FILES, calls: LINES.map(toCall) };

/** For each call, whether today's build should accept it. */
export const SUCCEEDS: readonly boolean[] = LINES.map((line) => !line.startsWith("!"));
