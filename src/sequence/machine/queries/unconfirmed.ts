import type { NumberRenderers } from "../../format/render.js";
import type { Gap, GapsAnswer, GapsQuery } from "../../slot-query.js";
import type { Series } from "../../state/series.js";
import { sizeOf } from "../../state/slot-ranges.js";
import { counterAfter, type GapScan, STRETCHES_PER_PAGE, type Stretch } from "./gap-scan.js";

/** Looking up a draw reads the journal, so it counts as this many stretches. */
const LOOKUP_COST = 10;

/** Lists numbers that are still `issued`, one entry per draw. Imported numbers are left out: another system issued them. */
export class UnconfirmedScan {
  readonly #scan: GapScan;
  readonly #renderers: NumberRenderers;

  constructor(scan: GapScan, renderers: NumberRenderers) {
    this.#scan = scan;
    this.#renderers = renderers;
  }

  async page({ prefix, after, limit, unconfirmed }: GapsQuery, steadyTime: number): Promise<GapsAnswer> {
    const { since = 0, before = Number.POSITIVE_INFINITY } = unconfirmed ?? {};
    const gaps: Gap[] = [];
    let work = 0;
    for await (const series of this.#scan.seriesOf(prefix, after)) {
      const { period, scopeKey, epoch } = series;
      for await (const [first, gap] of this.#issuedByDraw(series, counterAfter(after, series), since, steadyTime)) {
        const next = { period, scopeKey, epoch, counter: first - 1 };
        if (gaps.length === limit || work > STRETCHES_PER_PAGE) return { kind: "gaps", gaps, next };
        work += gap === undefined ? 1 : LOOKUP_COST;
        const { kind, time = since } = gap?.draw ?? {};
        if (gap !== undefined && kind !== "takenOver" && time >= since && time < before) gaps.push(gap);
      }
    }
    return { kind: "gaps", gaps, next: undefined };
  }

  /** Yields each draw's issued numbers, and only the first counter of any other stretch, so that a page can end there. */
  async *#issuedByDraw(
    series: Series,
    from: number,
    since: number,
    steadyTime: number,
  ): AsyncGenerator<[number, Gap?]> {
    for await (const stretch of this.#scan.stretchesOf(series, from, steadyTime, false)) {
      // A stretch is drawn in order, so one lookup passes over all that was drawn before a system began to confirm.
      if (stretch.state !== "issued" || (since > 0 && (await this.#wasDrawnBefore(series, stretch, since)))) {
        yield [stretch.first];
        continue;
      }
      for (let first = stretch.first; first <= stretch.last; ) {
        const gap = await this.#drawAt(series, { ...stretch, first });
        yield [first, gap];
        first = gap.last + stretch.step;
      }
    }
  }

  async #wasDrawnBefore(series: Series, { last, mark }: Stretch, time: number): Promise<boolean> {
    const draw = mark === undefined ? (await this.#scan.lifeOf(series, last))?.draw : undefined;
    return draw?.kind === "drawn" && draw.time < time;
  }

  /** The slots at the start of a stretch that one command drew. */
  async #drawAt(series: Series, { first, last: end, step, state }: Stretch): Promise<Gap> {
    const { period, scopeKey, epoch } = series;
    const life = await this.#scan.lifeOf(series, first);
    const range = life?.draw.ranges?.find((one) => one.first <= first && first <= one.last);
    const last = Math.min(end, range?.last ?? first);
    const render = life && this.#renderers.renderer(life.definition, life.date, life.scope);
    const numbers = render && { first: render(first), last: render(last) };
    const slots = { period, scopeKey, epoch, first, last, count: sizeOf({ first, last, step }), state };
    return { ...slots, numbers, draw: life?.draw, changes: life?.changes ?? [] };
  }
}
