/** The sets of numbering rules that a sequence can enforce (profiles.ts). */
export const PROFILE_NAMES = [
  "free",
  "mexico",
  "ordered",
  "italy",
  "gapless",
  "france",
  "spain",
  "india",
  "portugal",
  "turkey",
  "peru",
  "argentina",
  "brazil",
  "granted",
  "chained",
] as const;

export type ProfileName = (typeof PROFILE_NAMES)[number];

/** From this level on, profiles are enforced. Below it, `profile` was free text. */
export const PROFILE_LEVEL = 3;

/** undefined for "" and for free text from before profiles were enforced. */
export function profileNamed(text: string): ProfileName | undefined {
  return PROFILE_NAMES.find((name) => name === text);
}
