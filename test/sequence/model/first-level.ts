import { type Command, levelOf } from "../../../src/sequence/command.js";
import { type DefinitionChange, profileNamed } from "../../../src/sequence/definition/definition.js";
import { isPattern, tenantOf } from "../../../src/sequence/tenants.js";

// The source only knows the live levels. These tables say what the older ones introduced.

const COMMANDS: Partial<Record<Command["kind"], number>> = {
  delete: 2,
  setClockBack: 2,
  reserve: 3,
  confirm: 3,
  release: 3,
  void: 3,
  closePeriod: 3,
  takeOver: 3,
  changeKey: 3,
  noteMember: 3,
  noteBackup: 3,
  explain: 5,
  correctDate: 7,
  noteRestore: 9,
  endSkipping: 9,
  changeTenant: 10,
  giveUpImport: 12,
  changeSettings: 13,
};

const SETTINGS: Partial<Record<keyof DefinitionChange, number>> = {
  fiscalYearStartDay: 3,
  anyDate: 2,
  daysAhead: 3,
  daysBack: 3,
  chronological: 3,
  validFrom: 3,
  validUntil: 3,
  suppressedSeconds: 3,
  seriesCode: 3,
  documentRequired: 5,
  perTenant: 9,
  tenantRequired: 10,
  ranges: 12,
};

const TOKENS = [
  [/\{(FY:[^}]*|IYYY|IY|BBBB|BB|G|E|EE)\}/, 3],
  [/\{CHECK:(gs1|qr|ogm|rf)\}/, 12],
  [/\{SEQ:[^}]*\.\./, 14],
] as const;

/**
 * The lowest level at which a release proposed such a command. Tests that write old data must not go below it: no real
 * log has the command there.
 */
export function firstLevelOf(command: Command): number {
  const hasTenant = "prefix" in command && command.prefix.includes(":");
  const levels = [levelOf(command), COMMANDS[command.kind], hasTenant && 9, ...fieldLevels(command)];
  return Math.max(...levels.map((level) => level || 1));
}

function fieldLevels(command: Command): readonly (number | false | undefined)[] {
  switch (command.kind) {
    case "changeKey":
      return [command.limits?.prefixes?.some((prefix) => isPattern(prefix) || tenantOf(prefix) !== "") && 9];
    case "configure":
      return [
        command.resetCounters && 15,
        command.keepsDeleted && 11,
        command.onlyCopy && 10,
        ...changeLevels(command.change),
      ];
    case "confirm":
    case "void":
      return [command.drawnSite !== undefined && 17];
    case "release":
      return [command.drawnSite !== undefined && 17, Boolean(command.idempotencyKey) && 4];
    case "reserve":
      return [Boolean(command.idempotencyKey) && 4];
    case "explain":
      return [command.number && 11];
    case "takeOver":
      return [command.sharedVersion !== undefined && 10, command.ends && 11];
    case "reset":
      return [command.resetKey !== undefined && 15];
    case "seedSettings":
      return [command.timeZone !== undefined && 3];
    default:
      return [];
  }
}

function changeLevels(change: DefinitionChange): readonly (number | false)[] {
  const { template = "", resetRule, profile = "" } = change;
  return [
    ...Object.entries(SETTINGS).map(([name, level]) => change[name as keyof DefinitionChange] !== undefined && level),
    ...TOKENS.map(([token, level]) => token.test(template) && level),
    (resetRule === "weekly" || resetRule === "quarterly" || profileNamed(profile) !== undefined) && 3,
  ];
}
