export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Parses the samples of one metric from the Prometheus text format. */
export function parseSamples(text: string, name: string): readonly Sample[] {
  return text.split("\n").flatMap((line) => {
    if (!line.startsWith(name)) return [];
    const [, labels = "", value = ""] = /^(?:\{(.*)\})? (\S+)$/.exec(line.slice(name.length)) ?? [];
    if (value === "") return [];
    const pairs = [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, key = "", text = ""]) => [key, text]);
    return [{ labels: Object.fromEntries(pairs) as Record<string, string>, value: Number(value) }];
  });
}

/** The largest value of all samples; undefined where there is none. */
export function maxSample(text: string, name: string): number | undefined {
  const values = parseSamples(text, name).map(({ value }) => value);
  return values.length === 0 ? undefined : Math.max(...values);
}
