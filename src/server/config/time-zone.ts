/** What TIME_ZONE says about a new cluster's time zone. */
export interface ZoneSettings {
  /** The default for sequences without a time zone; "": none was chosen, so UTC. */
  readonly timeZone: string;
  /** Why TIME_ZONE gives no zone for a new cluster, as part of a sentence; "" if it gives one. */
  readonly missingZone: string;
}

/** The value of TIME_ZONE that means the machine's zone. */
export const LOCAL_ZONE = "local";

/** @returns the zone's full name; "" for UTC, which machines have when no zone was chosen; undefined if it has no name */
export type MachineZone = () => string | undefined;

const JANUARY_AND_JULY = [0, 6];

export const machineZone: MachineZone = () => {
  // The offsets decide, not the name: with TZ=BST the clock shows UTC, although Intl calls the zone Asia/Dhaka.
  const year = new Date().getFullYear();
  if (JANUARY_AND_JULY.every((month) => new Date(year, month).getTimezoneOffset() === 0)) return "";
  // With TZ=JST-9 or the path of a file, Intl has no name for the zone. With TZ=GMT+3 it gives an offset.
  const name: string | undefined = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  return name?.includes("/") && name !== "Etc/Unknown" ? name : undefined;
};

const NAMES = "a name such as Europe/Berlin, or UTC";

export function zoneSettings(value: string, ofMachine: MachineZone): ZoneSettings {
  if (value === "") {
    const expected = `expected the time zone in which a new cluster's days begin: ${NAMES}, or local for this machine's`;
    return { timeZone: "", missingZone: `TIME_ZONE is empty; ${expected}` };
  }
  const timeZone = value === LOCAL_ZONE ? ofMachine() : value;
  if (timeZone !== undefined) return { timeZone, missingZone: "" };
  return {
    timeZone: "",
    missingZone: `TIME_ZONE is local, but this machine's time zone has no name; expected ${NAMES}`,
  };
}
