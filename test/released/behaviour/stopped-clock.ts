// Loaded with `node --import`: the date is always FOLIO_TEST_NOW. Timers and the monotonic clock still run.
const now = Date.parse(process.env["FOLIO_TEST_NOW"] ?? "");

Date.now = () => now;
globalThis.Date = new Proxy(Date, {
  construct: (date, parts, subclass) => Reflect.construct(date, parts.length === 0 ? [now] : parts, subclass),
});
