const KNOWN: readonly (readonly [RegExp, string])[] = [
  [/ECONNREFUSED/, "connection refused (ECONNREFUSED)"],
  [/EHOSTUNREACH|ENETUNREACH/, "no route to host"],
  [/ETIMEDOUT/, "connection timed out (ETIMEDOUT)"],
  [/^Name resolution failed/, "the host name cannot be resolved"],
  // An HTTP/1 server causes this error.
  [/Protocol error/, "this is not a peer port; is it the REST port?"],
];

/** Turns a connection error of grpc-js into a few plain words. */
export function describeConnectionError(details: string): string {
  const known = KNOWN.find(([pattern]) => pattern.test(details));
  if (known !== undefined) return known[1];
  return details
    .replace(/^No connection established\.\s*(Last error: )?(Error: )?/, "")
    .replace(/\.?\s*Resolution note:[\s\S]*$/, "")
    .replace(/\s*\(\d{4}-\d\d-\d\dT[\d:.]+Z\)/g, "");
}
