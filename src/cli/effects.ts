import type { Command } from "commander";

/** What a command does besides printing, which decides how it ends if its output or a response is lost. */
export interface Effect {
  /**
   * A listing only prints, so it ends as soon as its reader leaves. The others always finish: a check has its verdict in
   * the exit code, and a write changes a cluster or files.
   */
  readonly kind: "listing" | "check" | "write";
  /** How to go on after exit code 7. */
  readonly ifUnknown?: string;
  /** What has happened, if the command succeeded but its output couldn't be saved. */
  readonly ifUnsaved?: string;
}

const LISTING: Effect = { kind: "listing" };
const CHECK: Effect = { kind: "check" };
/** A write to this machine's files or processes, which has no response to lose. */
const LOCAL: Effect = { kind: "write", ifUnsaved: "The command itself succeeded" };

const write = (ifUnknown: string): Effect => ({ ...LOCAL, ifUnknown });
const checkFirst = (command: string) => write(`Before you run this again, check with \`folio ${command}\``);

const REPEATABLE = write("Running the same command again does nothing twice");
const DRAW: Effect = {
  ...write("Only run this again with the same --idempotency-key or --document-ref, or it may draw twice"),
  ifUnsaved: "The numbers were drawn: `folio audit PREFIX --newest-first` shows them",
};
const SETTLE = write(
  "With a reservation's id or --message-id, it is safe to run this again. " +
    "Otherwise check with `folio find NUMBER` first, because the number may now belong to another document",
);
const NEW_KEY: Effect = {
  ...write(
    "Check with `folio keys list`. A new key can't be shown again, but `folio keys rotate NAME` creates another",
  ),
  ifUnsaved: "The key was created and can't be shown again, but `folio keys rotate NAME` creates another",
};
const STOCK_CHANGE = write("Only run this again with the same --idempotency-key, or it may change the stock twice");
const DEFINITION = checkFirst("config get PREFIX");
const PERIOD = checkFirst("periods list PREFIX");
const MEMBERS = checkFirst("members list");
const CLUSTER = checkFirst("audit --kind cluster --newest-first");

/** Every command. test/long/cli/every-command.test.ts fails if one is missing. */
export const EFFECTS: Readonly<Record<string, Effect>> = {
  next: DRAW,
  batch: DRAW,
  reserve: {
    ...write(
      "Only run this again with the same --idempotency-key. If there is none, check with `folio audit PREFIX --newest-first`",
    ),
    ifUnsaved: "The reservation was made: `folio audit PREFIX --newest-first` shows it",
  },
  confirm: SETTLE,
  release: SETTLE,
  void: SETTLE,
  gaps: LISTING,
  unconfirmed: LISTING,
  validate: CHECK,
  status: LISTING,
  preview: CHECK,
  find: CHECK,
  "config get": LISTING,
  "config set": DEFINITION,
  "config add-range": DEFINITION,
  "config remove-range": DEFINITION,
  "config export": LISTING,
  "config list": LISTING,
  "config delete": checkFirst("audit PREFIX --kind deleted"),
  "config refresh-zones": REPEATABLE,
  apply: checkFirst("apply FILE --dry-run"),
  "tenants list": LISTING,
  "tenants add": REPEATABLE,
  "tenants suspend": REPEATABLE,
  "tenants resume": REPEATABLE,
  reset: write(
    "Only run this again with the same --reset-key. If there is none, check with `folio audit PREFIX --kind reset`: " +
      "a second forced reset would repeat the numbers drawn since the first",
  ),
  import: REPEATABLE,
  "give-up-import": checkFirst("status PREFIX"),
  reconcile: CHECK,
  report: CHECK,
  close: PERIOD,
  "correct-date": checkFirst("find NUMBER"),
  "periods list": LISTING,
  "periods close": PERIOD,
  "periods open": PERIOD,
  audit: LISTING,
  events: LISTING,
  // An export to stdout makes itself a listing.
  export: LOCAL,
  // With --keys, the exit code says whether every node responded.
  checkpoints: CHECK,
  summary: LISTING,
  verify: CHECK,
  "stock add": STOCK_CHANGE,
  "stock take": STOCK_CHANGE,
  "stock count": STOCK_CHANGE,
  "stock move": STOCK_CHANGE,
  "stock history": LISTING,
  "stock import": checkFirst("stock import FILE --dry-run"),
  "stock export": LOCAL,
  "stock allotments": LISTING,
  "stock allot": checkFirst("stock allotments"),
  "members list": CHECK,
  "members add": MEMBERS,
  "members promote": MEMBERS,
  "members remove": MEMBERS,
  // It retries a step whose outcome is unknown until its deadline, so it never exits with 7.
  "members resize": LOCAL,
  "members transfer": MEMBERS,
  "members dismiss": checkFirst("doctor"),
  "members trust": checkFirst("doctor"),
  "keys list": LISTING,
  "keys create": NEW_KEY,
  "keys make": NEW_KEY,
  "keys rotate": NEW_KEY,
  "keys change": checkFirst("keys list"),
  "keys revoke": checkFirst("keys list"),
  "keys end": checkFirst("keys list"),
  "clock set-back": CLUSTER,
  "change-settings": CLUSTER,
  "end-skipping": REPEATABLE,
  demo: MEMBERS,
  doctor: CHECK,
  "debug bundle": LOCAL,
  completion: LISTING,
  node: LOCAL,
  cluster: LOCAL,
  "cluster add": LOCAL,
  "cluster remove": LOCAL,
  certs: LOCAL,
  backup: LOCAL,
  restore: LOCAL,
  archive: LISTING,
  "start-afresh": LOCAL,
  recover: LOCAL,
  repair: REPEATABLE,
};

/** A command's key in EFFECTS, such as "config set". */
export function fullName(command: Command): string {
  const { parent } = command;
  return parent?.parent ? `${fullName(parent)} ${command.name()}` : command.name();
}
