/**
 * A sample whose labels name a person or a site. Callers choose those values, so they may be email addresses, and they
 * come from all tenants. The pattern skips whole labels, because a value may itself look like one.
 */
const PRIVATE_SAMPLE = /^\w+\{(?:\w+="(?:[^"\\]|\\.)*",)*(?:person|site|partition)="/;

/** Removes the series that name people or sites from metrics in the Prometheus text format. */
export function withoutPrivateSeries(exposition: string): string {
  return exposition
    .split("\n")
    .filter((line) => !PRIVATE_SAMPLE.test(line))
    .join("\n");
}
