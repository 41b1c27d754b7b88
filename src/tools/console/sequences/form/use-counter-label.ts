import type { Definition } from "../../../api-calls/responses.js";
import { loadLists } from "../../import/load-lists.js";
import { useLoaded } from "../../state.js";
import { hasLetters } from "./form-fields.js";

/** Writes a counter as "336 (0150)". It is undefined for a format without letters, and until the code has loaded. */
export function useCounterLabel(definition: Definition | undefined): ((counter: number) => string) | undefined {
  const isNeeded = definition !== undefined && hasLetters(definition);
  const { value: lists } = useLoaded(async () => (isNeeded ? loadLists() : undefined), String(isNeeded));
  return lists && definition && ((counter) => lists.counterLabel(definition, counter));
}
