import { useEffect, useRef, useState } from "preact/hooks";
import type UPlot from "uplot";
import { clock } from "../format.js";

interface ChartProps {
  readonly label: string;
  /** Seconds since 1970. */
  readonly times: readonly number[];
  readonly values: readonly (number | null)[];
}

const HEIGHT = 150;
const TIME_AXIS_HEIGHT = 24;
/** Room for a label such as 10:45:30 PM. */
const TIME_LABEL_WIDTH = 100;
const SPAN_MIN_SECONDS = 60;
const DARK = "(prefers-color-scheme: dark)";

/** Without a minimum span, uPlot stretches a single point over years, and labels every tick 00:00:00. */
function timeRange({ data: [times] }: UPlot): UPlot.Range.MinMax {
  const [first, last] = [times[0], times[times.length - 1]];
  return first === undefined || last === undefined ? [null, null] : [Math.min(first, last - SPAN_MIN_SECONDS), last];
}

/** Tracks the colour scheme, which may change while the page is open. */
function useIsDark(): boolean {
  const [isDark, setDark] = useState(() => matchMedia(DARK).matches);
  useEffect(() => {
    const scheme = matchMedia(DARK);
    const changed = () => setDark(scheme.matches);
    scheme.addEventListener("change", changed);
    return () => scheme.removeEventListener("change", changed);
  }, []);
  return isDark;
}

/** A line chart over time, in the page's colours. */
export function Chart({ label, times, values }: ChartProps) {
  const container = useRef<HTMLDivElement>(null);
  const chart = useRef<UPlot>(undefined);
  const isDark = useIsDark();
  // null means that the library failed to load, because the node that served the page is down.
  const [library, setLibrary] = useState<typeof import("./plot.js") | null>();
  useEffect(() => {
    import("./plot.js").then(setLibrary, () => setLibrary(null));
  }, []);
  useEffect(() => {
    const element = container.current;
    if (element === null || !library) return undefined;
    // The chart keeps these colours, so they must not be those of a page that is grey during an outage.
    const style = getComputedStyle(document.body);
    const axis = {
      stroke: style.getPropertyValue("--quiet"),
      grid: { stroke: style.getPropertyValue("--line"), width: 1 },
      ticks: { show: false },
    };
    const accent = style.getPropertyValue("--accent");
    const drawn = library.emptyPlot(
      {
        width: element.clientWidth,
        height: HEIGHT,
        legend: { show: false },
        scales: { x: { range: timeRange }, y: { range: (_chart, _min, max) => [0, Math.max(1, max * 1.1)] } },
        axes: [
          {
            ...axis,
            size: TIME_AXIS_HEIGHT,
            space: TIME_LABEL_WIDTH,
            values: (_chart, ticks) => ticks.map((tick) => clock(new Date(tick * 1000))),
          },
          axis,
        ],
        series: [
          {},
          {
            label,
            stroke: accent,
            fill: style.getPropertyValue("--soft"),
            width: 2,
            // A value between two gaps has no line, so it would be invisible without its point.
            points: { show: true, size: 3, fill: accent },
          },
        ],
      },
      element,
    );
    chart.current = drawn;
    const observer = new ResizeObserver(() => drawn.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      drawn.destroy();
    };
  }, [label, isDark, library]);
  useEffect(() => chart.current?.setData([[...times], [...values]]), [times, values, isDark, library]);
  if (library === null) return <p class="aside">The chart could not be loaded. Reload the page to see it.</p>;
  return <div ref={container} class="chart" role="img" aria-label={label} />;
}
