/** The prefix of audit records about the cluster itself. No sequence can have it. */
export const CLUSTER = "";
