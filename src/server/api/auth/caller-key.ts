interface Identity {
  readonly principal: string;
  readonly keyId?: string | undefined;
  readonly readablePrefixes?: readonly string[] | undefined;
}

/** The id under which a caller counts against per-caller limits, such as the rate limit and concurrent exports. */
export function callerKey({ principal, keyId, readablePrefixes }: Identity): string {
  // A caller with restrictions but no key id has a tenant's token. Tokens of different tenants can have the same
  // subject, so add the tenant's patterns, such as acme:*, to keep their limits apart.
  return keyId === undefined && readablePrefixes ? `${readablePrefixes.toSorted().join()} ${principal}` : principal;
}
