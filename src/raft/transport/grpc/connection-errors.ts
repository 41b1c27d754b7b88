const KNOWN: readonly (readonly [RegExp, string])[] = [
  [/ECONNREFUSED/, "connection refused (ECONNREFUSED)"],
  [/EHOSTUNREACH|ENETUNREACH/, "no route to host"],
  [/ETIMEDOUT/, "connection timed out (ETIMEDOUT)"],
  [/^Name resolution failed/, "the host name cannot be resolved"],
  // An HTTP/1 server causes this error.
  [/Protocol error/, "this is not a peer port; is it the REST port?"],
  [/Last error: Failed to connect/, "it closed the connection, as a node does if the TLS settings don't match"],
];

/** Whether a connection failed only after the other side had accepted it. */
export function wasAccepted(details: string): boolean {
  return !/^Name resolution failed|\bconnect E[A-Z]+/.test(details);
}

/** Turns a connection error of grpc-js into a few plain words. */
export function describeConnectionError(details: string): string {
  const known = KNOWN.find(([pattern]) => pattern.test(details));
  if (known !== undefined) return known[1];
  return details
    .replace(/^No connection established\.\s*(Last error: )?(Error: )?/, "")
    .replace(/\.?\s*Resolution note:[\s\S]*$/, "")
    .replace(/\s*\(\d{4}-\d\d-\d\dT[\d:.]+Z\)/g, "");
}

/**
 * Why a TLS handshake failed; undefined for any other error. grpc-js passes on only the text of OpenSSL's error.
 * @param allowsPlain whether a peer without TLS is expected
 */
export function describeHandshakeError(details: string, allowsPlain: boolean): string | undefined {
  if (!details.startsWith("No connection established")) return undefined;
  const reason = describeConnectionError(details);
  if (/wrong version number|packet length too long/.test(reason)) return allowsPlain ? undefined : "it doesn't use TLS";
  const isAboutCertificate = /certificate|subtree violation|path length constraint/.test(reason);
  return /SSL routines:[^:]*:([^:]+)/.exec(reason)?.[1] ?? (isAboutCertificate ? reason : undefined);
}
