/** What the API answers, as far as the pages read it. */

export interface Member {
  readonly id: number;
  readonly kind: "voter" | "learner";
  readonly role: "leader" | "follower" | "candidate" | "learner" | "unknown";
  readonly address: string;
  readonly rest_address: string;
  readonly reachable: boolean;
  readonly lag: number | null;
  readonly version: string;
}

export interface Cluster {
  readonly cluster_id: string;
  readonly node_id: number;
  readonly leader_id: number | null;
  readonly term: number;
  readonly level: number;
  readonly commit_index: number;
  readonly healthy: boolean;
  readonly ready: boolean;
  readonly reason: string;
  /** Whether there are users and orders beside numbers. */
  readonly serves_orders: boolean;
  /** They have no page here: another service has them. */
  readonly users_elsewhere: boolean;
  /** null: no backup was reported; absent: the node is too old to say. */
  readonly last_backup?: { readonly time: string; readonly bytes: number } | null;
  /** Both are absent on nodes of earlier versions. */
  readonly serves_demos?: boolean;
  readonly caller?: { readonly principal: string; readonly is_administrator: boolean };
  readonly nodes: readonly Member[];
}

export interface Definition {
  readonly prefix: string;
  readonly format_template: string;
  readonly padding_length: number;
  readonly separator: string;
  readonly start: number;
  readonly step: number;
  readonly maximum: number;
  readonly reset_rule: string;
  readonly time_zone: string;
  readonly scope: string;
  readonly gap_policy: string;
  readonly document_required?: boolean;
  readonly is_active: boolean;
  readonly description: string;
  readonly version: number;
}

export interface Status {
  readonly prefix: string;
  readonly version: number;
  readonly current_counter: number;
  readonly next_full_number: string | null;
  readonly period: string;
  readonly total_generated: number;
  readonly released: number;
  readonly reserved: number;
  readonly is_active: boolean;
  readonly last_generated: string | null;
}

export interface Drawn {
  readonly full_number: string;
  readonly counter: number;
  readonly prefix: string;
  readonly period: string;
  readonly generated_at: string;
  readonly message_id: string;
  /** An earlier call drew it for the same document. */
  readonly replayed?: boolean;
}

export interface ProblemAnswer {
  readonly detail?: string;
  readonly title?: string;
  readonly code?: string;
  readonly errors?: readonly { readonly field: string; readonly expected: string; readonly message: string }[];
}
