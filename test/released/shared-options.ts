import type { Surface } from "./surface.js";

/** A method's options. A constructor's are left out, because programs don't pass those to calls. */
const OPTIONS_PARAMETER = /^(\w+\.(?!new |start )\w+) options$/;

/**
 * TypeScript programs pass one object to several calls, each of which ignores the others' options. A call that starts
 * to read one of those changes such a program's results, although its types only grew.
 * @returns a sentence for each new option of a released call that another released call already has
 */
export function adoptedOptions(released: Surface, now: Surface): readonly string[] {
  const before = optionsByCall(released);
  return [...optionsByCall(now)].flatMap(([call, options]) =>
    [...options]
      .filter((option) => before.get(call)?.has(option) === false)
      .flatMap((option) => {
        const [owner] = [...before].find(([, others]) => others.has(option)) ?? [];
        return owner === undefined ? [] : `${call} ignored ${option}, an option of ${owner}: choose a new name`;
      }),
  );
}

function optionsByCall(surface: Surface): ReadonlyMap<string, ReadonlySet<string>> {
  const members = [...surface.keys()].map((name) => name.split("."));
  const calls = new Map<string, ReadonlySet<string>>();
  for (const [name, traits] of surface) {
    const call = OPTIONS_PARAMETER.exec(name)?.[1];
    if (call === undefined) continue;
    const types = traits.find((trait) => trait.startsWith("takes="))?.split(/\W+/) ?? [];
    calls.set(call, new Set(members.flatMap(([type = "", option]) => (types.includes(type) ? (option ?? []) : []))));
  }
  return calls;
}
