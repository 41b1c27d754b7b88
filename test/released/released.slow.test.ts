import t from "tap";
import { IS_RELEASE, release, releasedSurface } from "./frozen-files.js";
import { isListedBreak } from "./listed-breaks.js";
import { adoptedOptions } from "./shared-options.js";
import { breaksOf, read, type Surface, written } from "./surface.js";
import { surfaces } from "./surfaces.js";

// A surface describes a public API as text: one line for each route, field or argument, followed by its traits,
// separated by tabs. `takes` is an input's type, `gives` an output's, and `always` marks an output that is never
// absent.

/** Fields that a release's OpenAPI document called required, although that release could leave them out. */
const WRONGLY_REQUIRED = [
  "rest GET:/api/v1/stock/changes 200:application/json.meta",
  "stock GET:/api/v1/stock/changes 200:application/json.meta",
];

function corrected(surface: Surface): Surface {
  return new Map(
    [...surface].map(([name, traits]) => [
      name,
      traits.filter((trait) => trait !== "always" || !WRONGLY_REQUIRED.includes(name)),
    ]),
  );
}

for (const [name, surfaceNow] of Object.entries(surfaces)) {
  t.test(`the public API is backward compatible with the last release: ${name}`, async (t) => {
    const now = await surfaceNow(t);
    const before = corrected(releasedSurface(name));
    // The fetch client takes the same options.
    const found = [...breaksOf(before, now), ...(name === "typescript" ? adoptedOptions(before, now) : [])];
    const breaks = found.filter((one) => !isListedBreak(one));
    t.same(breaks, []);
    // When a release is being made, record today's surface as the baseline for the next one.
    if (IS_RELEASE && breaks.length === 0) release(name, now);
  });
}

const released = surfaceOf(
  "rest POST:/next",
  "rest POST:/next json\ttakes=object\trequired",
  "rest POST:/next json.prefix\ttakes=string\trequired\tmaxLength=50\tpattern=^[a-z]+$",
  "rest POST:/next json.count\ttakes=integer\tminimum=1\tmaximum=1000",
  "rest POST:/next json.mode\ttakes=string\toneOf=soft | hard",
  "rest POST:/next 200.counter\tgives=integer\talways",
  "config set argument:0\tmany=false\trequired",
  "Client.find document_ref\ttype=Union[str, int]",
  "Drawn.counter\ttype=int",
);

function surfaceOf(...lines: readonly string[]): Surface {
  return read(lines.join("\n"));
}

/** The released surface with one text replaced. */
function changed(from: string, to: string): Surface {
  const text = written(released);
  if (!text.includes(from)) throw new Error(`there is no ${from}`);
  return read(text.replace(from, to));
}

t.test("every breaking API change is detected and named", async (t) => {
  // Each row has a text in the released surface, its replacement, and the expected report.
  const breaking: readonly (readonly [string, string, RegExp])[] = [
    ["rest POST:/next json.count\t", "rest POST:/next json.number\t", /json\.count is gone/],
    ["takes=integer", "takes=string", /json\.count has `takes=string` now/],
    ["takes=integer\tminimum=1", "takes=integer\trequired\tminimum=1", /json\.count has `required` now/],
    ["minimum=1", "minimum=2", /`minimum=2` now, and had `minimum=1`/],
    ["maximum=1000", "maximum=999", /`maximum=999` now/],
    ["oneOf=soft | hard", "oneOf=soft", /`oneOf=soft` now/],
    [
      "takes=string\toneOf=soft | hard",
      "takes=string\toneOf=soft | hard\tmaxLength=4",
      /`maxLength=4` now, and had no/,
    ],
    ["pattern=^[a-z]+$", "pattern=^[a-c]+$", /`pattern=/],
    ["gives=integer\talways", "gives=integer", /has no `always` now/],
    ["gives=integer", "gives=integer | null", /`gives=integer \| null` now/],
    ["type=Union[str, int]", "type=str", /document_ref has `type=str` now/],
    ["type=int", "type=Union[int, str]", /Drawn\.counter has `type=Union/],
    ["argument:0\tmany=false", "argument:0\tmany=true", /`many=true` now/],
    [
      "rest POST:/next\n",
      "rest POST:/next\nrest POST:/next json.site\ttakes=string\trequired\n",
      /json\.site is new and required/,
    ],
  ];
  for (const [from, to, sentence] of breaking) {
    const breaks = breaksOf(released, changed(from, to));
    t.equal(breaks.length, 1, to);
    t.match(breaks[0], sentence);
  }
});

t.test("additions and relaxed limits aren't reported as breaking changes", async (t) => {
  const harmless: readonly (readonly [string, string])[] = [
    ["rest POST:/next\n", "rest POST:/next\nrest POST:/next json.site\ttakes=string\n"],
    ["rest POST:/next\n", "rest POST:/next\nrest POST:/void json\trequired\nrest POST:/void\n"],
    ["takes=integer", "takes=integer | null"],
    ["maximum=1000", "maximum=10000"],
    ["type=Union[str, int]", "type=Union[str, int, UUID]"],
    ["\tmaxLength=50\tpattern=^[a-z]+$", ""],
    ["oneOf=soft | hard", "oneOf=soft | hard | open"],
    ["json.prefix\ttakes=string\trequired", "json.prefix\ttakes=string"],
  ];
  for (const [from, to] of harmless) t.same(breaksOf(released, changed(from, to)), [], to);
});

t.test("a TypeScript call can't start to read another call's option", async (t) => {
  const frozen = releasedSurface("typescript");
  const adding = (...lines: string[]) => adoptedOptions(frozen, new Map([...frozen, ...surfaceOf(...lines)]));
  t.match(adding("ExplainOptions.idempotencyKey")[0], /explain ignored idempotencyKey, an option of \w+\.next/);
  const ownType = ["FolioCalls.closings options\ttakes=CallOptions | NewOptions", "NewOptions.period"];
  t.match(adding(...ownType), [/closings ignored period/], "nor through a new type");
  t.same(adding("ExplainOptions.colour"), [], "a new name is fine");
  t.same(adding("FolioCalls.newCall options\ttakes=DrawOptions"), [], "a new call may use any name");
});
