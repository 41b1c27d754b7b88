/** Checks the warnings about tax portals, by asking what would happen if a sequence had another profile. */
import { findPortalWarnings, readDefinition } from "../../../../src/sequence/public/queries.js";
import { type Books, insist, same } from "./books.js";
import { changeSettings, intendedPattern, patternsOf } from "./definitions.js";
import { type Pattern, shareText, spellingOf, tenantPart } from "./formats.js";
import { type Folio, read, sample } from "./reader.js";

const inCapitals = (pattern: Pattern) => pattern.map((item) => (typeof item === "string" ? item.toUpperCase() : item));

export async function judgePortalWarnings(books: Books, folio: Folio): Promise<void> {
  for (const { prefix, settings } of sample(books.living, 1)) {
    const { definition } = await read(folio, readDefinition, { prefix });
    const spelling = spellingOf(prefix, settings);
    const definitions = [{ ...definition, profile: "france" }];
    const [french] = await read(folio, findPortalWarnings, definitions);
    same(
      `a warning about the characters of ${spelling}`,
      french?.ofItself.some((text) => text.startsWith(`the numbers of ${prefix} contain`)),
      !/^(\{[^}]+\}|[\w+/-])*$/.test(spelling),
    );

    // Check digits and counters with letters restrict the text around them.
    if (/CHECK|\.\./.test(settings.template)) continue;
    const template = settings.template.replace(/\{[^}]+\}|%.|./g, (item) =>
      item === "{PREFIX}" || item === "%s" ? prefix.replace(/.*:/, "").toLowerCase() : item,
    );
    const name = `${tenantPart(prefix)}new`;
    const changed = changeSettings(settings, { template });
    const own = intendedPattern(name, changed);
    const merges = (other: Pattern) => shareText(inCapitals(own), inCapitals(other)) && !shareText(own, other);
    const twins = books.living
      .filter((other) => tenantPart(other.prefix) === tenantPart(prefix) && patternsOf(other).some(merges))
      .map((other) => other.prefix);
    const planned = [{ ...definition, ...changed, prefix: name, profile: "india" }];
    const [indian] = await read(folio, findPortalWarnings, planned);
    insist(
      indian?.twin === undefined ? twins.length === 0 : twins.includes(indian.twin.prefix),
      `${template} merges with ${JSON.stringify(indian?.twin)}, expected ${twins.join(" or ") || "nothing"}`,
    );
  }
}
