/** What one node says of itself and of the others. */
export interface NodeReport {
  /** host:port of its REST listener. */
  readonly address: string;
  /** GET /api/v1/cluster; undefined: it did not answer, or refused. */
  readonly cluster: unknown;
  /** GET /health; it answers with a reason where it does not serve, too. */
  readonly health: unknown;
  /** GET /metrics, as Prometheus reads it; "" where there are none to be had. */
  readonly metrics: string;
  /** The status it returned instead of metrics; undefined if it sent them or didn't answer. */
  readonly metricsRefusal?: number | undefined;
  /** Why there is no `cluster`, in a sentence; "" where there is one. */
  readonly failure: string;
  /** The node was discovered through the cluster, not named by the user. */
  readonly isFound: boolean;
}
