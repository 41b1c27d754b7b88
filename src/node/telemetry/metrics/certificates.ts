import { Gauge, type Registry } from "prom-client";

/** The expiry of the certificate for peers or for callers. */
export interface CertificateExpiry {
  readonly to: "peers" | "callers";
  /** ms since the epoch. */
  readonly expiresAt: number;
}

/** @param certificates the current ones, read at each scrape */
export function registerCertificateGauge(registry: Registry, certificates: () => readonly CertificateExpiry[]): void {
  const gauge = new Gauge({
    name: "tls_certificate_expiry_timestamp_seconds",
    help: "When this node's certificate for peers or callers, or an authority above it, expires, since the epoch.",
    labelNames: ["to"],
    registers: [registry],
    collect: () => {
      for (const { to, expiresAt } of certificates()) gauge.set({ to }, expiresAt / 1000);
    },
  });
}
