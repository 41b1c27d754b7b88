import { Option } from "@commander-js/extra-typings";
import { unfinishedLines } from "../../lists/unfinished.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { addScopeOptions, scopeFields } from "../base/scope-options.js";
import { LISTING } from "../effects.js";
import { SEQUENCE_READ_CODES } from "../exit-codes.js";
import { writeLine, writeRecord } from "../output/output.js";

/** Redundant status fields that only exist for clients of the older counter service. */
const LEGACY_FIELDS = ["redis_healthy", "queue_healthy", "database_healthy", "last_audit_counter"];

// biome-ignore format: several to a line
const STATUS_CSV = [
  "prefix", "current_counter", "next_counter", "next_full_number", "period", "total_generated", "released",
  "reserved", "remaining", "is_active", "last_generated", "version", "cluster_healthy", "served_by", "leader_id",
  "applied_index", "lag", "redis_healthy", "queue_healthy", "database_healthy", "last_audit_counter",
  "refusal", "refusal_code", "unfinished_imports", "paused",
];

export function statusCommand() {
  const command = defineCommand("status", { effect: LISTING, exitCodes: SEQUENCE_READ_CODES })
    .description("show a sequence's next number and status")
    .argument("<prefix>", "the sequence");
  const scoped = addScopeOptions(command).addOption(
    new Option(
      "--consistency <kind>",
      "the read consistency: linearizable, or local (reads this node's own state, which may be stale)",
    ).choices(["linearizable", "local"]),
  );
  return addServerOptions(scoped, ["folio status SG", "folio status SG --consistency local -o json"]).action(
    async (prefix, options) => {
      const request = { prefix, consistency: options.consistency, ...scopeFields(options) };
      const body = await connect(options).call("getStatus", request);
      if (options.output !== "table") return writeRecord(options.output, body, STATUS_CSV);
      const { unfinished_imports: unfinished = [], ...status } = body;
      writeRecord(options.output, status, STATUS_CSV, process.stdout.isTTY ? LEGACY_FIELDS : []);
      for (const line of unfinishedLines(unfinished)) writeLine(line);
    },
  );
}
