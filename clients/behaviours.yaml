# The behaviour that all clients must share, whatever their language. test/clients runs each behaviour with every
# client against a real cluster that requires API keys.
#
# A behaviour is a list of steps. `client` creates a client, by default with `at: [nodes]` and `api_key: client`.
# A call's step has the call's name and its arguments, named as in the protocol, and any of these keys:
#   gives, fails    what the response or the error must contain; /text/ is a regular expression
#   asked           how many calls the proxies have received since the client was created
#   times           makes the call this many times concurrently; all must match `gives` or `fails`
#   in_order        their counters must follow the order of the calls
#   meanwhile       steps that run once all those calls have reached the proxy
#   closing         closes the client at that point
#
# These steps inject faults:
#   kill: leader               kills the leader, which restarts when the behaviour ends
#   firewalls: forget          silently drops all traffic on the existing connections
#   firewalls: { refuse_ms }   cuts the connections, and refuses new ones for that long
#   firewalls: close           cuts the connections, and refuses new ones for good
#   http_proxy: nobody         sets that variable to a dead address in the client's process
#
# `tokens` gives the client a token function that returns each of them in turn, and fails for null.
#
# `not_in` names the clients that skip a behaviour, and `only_in` the only client that runs it. `threads` is Python's
# blocking client. `fetch` is the
# TypeScript client for REST: its `nodes` are the REST ports, and it has no streams.
#
# ${prefix} is an unused prefix, ${key} the idempotency key in the last error, ${reservation} the id of the last
# reservation, and ${message} the last message id.
# A list item with `each: [1, 3]` expands to three items, in which # becomes 1, 2 and 3.
#
# A client's `at` lists literal addresses, or these targets:
#   nodes           every node of the cluster
#   firewalls       every node, each behind a firewall
#   rest, grpc      a node's REST or gRPC port
#   nobody          an address where nothing listens
#   no-leader       a scripted node that rejects every status call with NOT_EXECUTED and "no leader"
#   loses-first     a node that executes the first call, but whose connection is cut before the response
#   loses-all       the same, with every response
#   cuts-first      a node whose connection is cut after 30 000 bytes of the first response
#   refuses-first   a node behind a proxy that rejects the first call without forwarding it
#   hangs           a proxy that neither forwards calls nor responds
#   gathers         a node behind a proxy that holds all draws, unary or streamed, until 40 have arrived
#   loses-streams   like gathers, but a stream's connection is cut at its first response
#   hangs-streams   like gathers, but nothing on a stream gets through
#   knows-no-streams  like gathers, but behind a proxy that doesn't support streams
#   stalls          a node behind a proxy that holds everything until 257 draws or other calls have arrived
#   tls, mutual-tls a node behind TLS; the second one also asks for the client's certificate

# Responses

- name: the first number of a new sequence
  steps:
    - client: {}
    - next: { prefix: "${prefix}" }
      gives: { full_number: "${prefix}000001", prefix: "${prefix}", counter: 1, period: "", replayed: false }
    - next: { prefix: "${prefix}" }
      gives: { full_number: "${prefix}000002", generated_at: "/^20.*Z$/", message_id: /./, dated: /^20..-..-..$/ }

- name: a retry is told the date of its number
  steps:
    - client: {}
    - next: { prefix: "${prefix}", document_ref: one, document_date: "2026-10-31" }
      gives: { counter: 1, dated: "2026-10-31" }
    - next: { prefix: "${prefix}", document_ref: one }
      gives: { counter: 1, replayed: true, dated: "2026-10-31" }
    - number_documents: { prefix: "${prefix}", documents: [{ document_ref: one }] }
      gives: [{ counter: 1, replayed: true, dated: "2026-10-31" }]
    - next: { prefix: "${prefix}", document_ref: one, document_date: "2026-11-02" }
      gives: { counter: 1, replayed: true, document_date: "2026-10-31" }
    - next_batch: { prefix: "${prefix}", count: 2, document_ref: two, document_date: "2026-10-30" }
      gives: { first_counter: 2 }
    - next_batch: { prefix: "${prefix}", count: 2, document_ref: two, document_date: "2026-11-02" }
      gives: { first_counter: 2, document_date: "2026-10-30" }

- name: a document always gets the same number, from any client
  steps:
    - client: {}
    - next: { prefix: "${prefix}", document_ref: order 4711 }
      gives: { counter: 1, replayed: false }
    - client: { api_key: administrator }
    - next: { prefix: "${prefix}", document_ref: order 4711 }
      gives: { counter: 1, replayed: true }
    - next: { prefix: "${prefix}", document_ref: order 4712 }
      gives: { counter: 2, replayed: false }

- name: a caller's idempotency key replays the response, and can't be reused for another request
  steps:
    - client: {}
    - next: { prefix: "${prefix}", idempotency_key: click 1 }
      gives: { counter: 1, replayed: false }
    - next: { prefix: "${prefix}", idempotency_key: click 1 }
      gives: { counter: 1, replayed: true }
    - next: { prefix: "${prefix}", idempotency_key: click 1, site: B1 }
      fails: { code: IDEMPOTENCY_MISMATCH, field: idempotency_key }

- name: a batch has all of its numbers
  steps:
    - client: {}
    - next_batch: { prefix: "${prefix}", count: 3, client_id: nightly }
      gives:
        full_numbers: ["${prefix}000001", "${prefix}000002", "${prefix}000003"]
        count: 3
        first_counter: 1
        last_counter: 3
        ranges: [{ first_counter: 1, last_counter: 3, last_full_number: "${prefix}000003" }]
        batch_id: /./

- name: status returns the next number
  steps:
    - client: {}
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - status: { prefix: "${prefix}" }
      gives:
        current_counter: 1
        next_counter: 2
        next_full_number: "${prefix}000002"
        total_generated: 1
        is_active: true
        cluster_healthy: true
        config:
          { start: 1, step: 1, padding: 6, version: 1, fiscal_year_start: 1, fiscal_year_start_day: 1, days_ahead: 366 }

- name: a prefix that was never used has no status and no definition
  steps:
    - client: {}
    - status: { prefix: "${prefix}" }
      fails: { code: NOT_FOUND, field: prefix }
    - get_config: { prefix: "${prefix}" }
      gives: null

- name: administrators update sequences, optionally by version, and omitted settings are kept
  steps:
    - client: { api_key: administrator }
    - update_config:
        prefix: "${prefix}"
        change: { template: "{PREFIX}-{YYYY}-{SEQ:3}", reset_rule: yearly, maximum: 2, description: Räder }
      gives: { template: "{PREFIX}-{YYYY}-{SEQ:3}", version: 1 }
    - update_config: { prefix: "${prefix}", change: { is_active: false }, expected_version: 7 }
      fails: { code: PRECONDITION_FAILED }
    - next: { prefix: "${prefix}", document_date: "2026-03-01" }
      gives: { full_number: "${prefix}-2026-001", period: "2026" }
    - update_config: { prefix: "${prefix}", change: { is_active: false }, expected_version: 1 }
      gives: { is_active: false, maximum: 2, reset_rule: yearly, description: Räder, version: 2 }
    - next: { prefix: "${prefix}" }
      fails: { code: CONFLICT }

- name: a definition has all of its settings
  steps:
    - client: { api_key: administrator }
    - update_config:
        prefix: "${prefix}"
        change: &settings
          template: "{PREFIX}{FY}-{SITE}-{SEQ:4}"
          start: 10
          step: 5
          maximum: 9000
          reset_rule: yearly
          time_zone: Asia/Singapore
          fiscal_year_start: 4
          fiscal_year_start_day: 6
          scope: site
          is_active: false
          any_date: true
          days_ahead: 30
          days_back: 90
          chronological: true
          suppressed_seconds: 60
          series_code: CSDF7T5H
          description: 発票
      gives: *settings
    - get_config: { prefix: "${prefix}" }
      gives: *settings
    - update_config:
        { prefix: "${prefix}", change: { template: "", padding: 9, separator: "-", reset_rule: never, scope: global } }
      gives: { template: "", padding: 9, separator: "-", reset_rule: never, gap_policy: keep }
    # Reused numbers are issued out of order, so `reuse` requires turning `chronological` off.
    - update_config: { prefix: "${prefix}", change: { chronological: false, gap_policy: reuse } }
      gives: { chronological: false, gap_policy: reuse }

- name: a sequence that overlaps another must be allowed explicitly
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { template: "${prefix}{SEQ:6}" } }
      gives: { version: 1 }
    - update_config: { prefix: "${prefix}2", change: { template: "${prefix}9{SEQ:5}" } }
      fails: { code: CONFLICT }
    - update_config: { prefix: "${prefix}2", change: { template: "${prefix}9{SEQ:5}" }, allow_overlap: true }
      gives: { version: 1 }

- name: a sequence that reached its maximum has no next number
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { maximum: 1 } }
      gives: { maximum: 1 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - next: { prefix: "${prefix}" }
      fails: { code: EXHAUSTED }
    - status: { prefix: "${prefix}" }
      gives: { current_counter: 1, next_counter: null }

- name: status says why the next draw would be refused
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { maximum: 1 } }
      gives: { maximum: 1 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - status: { prefix: "${prefix}" }
      gives: { remaining: 0, refusal: /no numbers are left/, refusal_code: EXHAUSTED }

- name: administrators reset a counter with a reason
  steps:
    - client: { api_key: administrator }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - reset: { prefix: "${prefix}", new_value: 100, reason: moved from the old system }
      gives: { old_value: 1, new_value: 100, message: /100/ }
    - next: { prefix: "${prefix}" }
      gives: { counter: 101 }
    - reset: { prefix: "${prefix}", new_value: 0, reason: a slip }
      fails: { code: CONFLICT }

- name: a profile's rules are enforced
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { template: "X001-{SEQ}", profile: peru } }
      fails: { code: VALIDATION_ERROR, field: config.format }
    - update_config:
        prefix: "${prefix}"
        change: { template: "F001-{SEQ}", profile: peru, valid_until: "2999-12-31" }
        # Each language's run of this behaviour defines the same format in the shared cluster.
        allow_overlap: true
      gives: { profile: peru, valid_until: "2999-12-31", valid_from: "" }
    - next: { prefix: "${prefix}" }
      gives: { full_number: F001-1 }

- name: numbers are reserved, confirmed for a document, and released
  steps:
    - client: {}
    - reserve: { prefix: "${prefix}", ttl_seconds: 600, count: 2 }
      gives:
        { full_numbers: ["${prefix}000001", "${prefix}000002"], counter: 1, binding: early, expires_at: "/^20.*Z$/" }
    - confirm: { reservation_id: "${reservation}", counter: 2, document_ref: order 4711 }
      gives: { state: confirmed, full_number: "${prefix}000002", count: 1, replayed: false }
    - next: { prefix: "${prefix}", document_ref: order 4711 }
      gives: { counter: 2, replayed: true }
    - release: { reservation_id: "${reservation}" }
      gives: { state: released, full_numbers: ["${prefix}000001"] }
    - release: { prefix: "${prefix}", counter: 2, reason: cancelled }
      fails: { code: CONFLICT }
    - reserve: { prefix: "${prefix}", ttl_seconds: 600, binding: late }
      gives: { counter: null, full_number: null, full_numbers: [], binding: late }
    - confirm: { reservation_id: "${reservation}" }
      gives: { full_number: "${prefix}000003" }

- name: a reservation is only replayed if the caller gives a key
  steps:
    - client: {}
    - reserve: { prefix: "${prefix}", ttl_seconds: 600, idempotency_key: cart-17 }
      gives: { counter: 1 }
    - reserve: { prefix: "${prefix}", ttl_seconds: 600, idempotency_key: cart-17 }
      gives: { counter: 1, replayed: true }
    - reserve: { prefix: "${prefix}", ttl_seconds: 600, count: 2, idempotency_key: cart-17 }
      fails: { code: IDEMPOTENCY_MISMATCH, field: idempotency_key }
    - reserve: { prefix: "${prefix}", ttl_seconds: 600 }
      gives: { counter: 2 }

- name: every gap is explained, and a released number is reused if the gap policy says so
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { gap_policy: reuse } }
      gives: { gap_policy: reuse }
    - next_batch: { prefix: "${prefix}", count: 3 }
      gives: { last_counter: 3 }
    - void: { prefix: "${prefix}", full_number: "${prefix}000002", reason: spoilt }
      gives: { state: void, counter: 2 }
    - release: { prefix: "${prefix}", counter: 1, reason: cancelled }
      gives: { state: released, full_number: "${prefix}000001" }
    - gaps: { prefix: "${prefix}" }
      gives: { gaps: [{ state: released, reason: cancelled }, { state: void, reason: spoilt }], next: null }
    - status: { prefix: "${prefix}" }
      gives: { released: 1, reserved: 0 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - validate: { prefix: "${prefix}" }
      gives: { valid: true, series: [{ first_counter: 1, last_counter: 3, issued: 2, void: 1 }] }

- name: granted ranges are set, kept by other changes, and removed by an empty list
  steps:
    - client: { api_key: administrator }
    - update_config:
        prefix: "${prefix}"
        change: { ranges: [{ start: 0, maximum: 0 }, { start: 501, maximum: 600, valid_until: "2099-12-31" }] }
      gives: { start: 0, maximum: 600 }
    - update_config: { prefix: "${prefix}", change: { maximum: 600, description: Invoices } }
      gives: { ranges: [{ start: 0, maximum: 0, valid_until: "" }, { start: 501, valid_until: "2099-12-31" }] }
    - next: { prefix: "${prefix}" }
      gives: { counter: 0 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 501 }
    - update_config: { prefix: "${prefix}", change: { ranges: [] } }
      gives: { ranges: [] }

- name: tenants are added, listed, suspended and resumed, and a deleted one only starts again on request
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { per_tenant: true, tenant_required: true } }
      gives: { per_tenant: true }
    - add_tenant: { tenant: "t${prefix}" }
      gives: { tenant: "t${prefix}", restarted: [], warning: null }
    - suspend_tenant: { tenant: "t${prefix}", reason: unpaid }
      gives: { suspended: true, changed: true, warning: null }
    - tenants: { search: "t${prefix}", limit: 1 }
      gives: { tenants: [{ tenant: "t${prefix}", suspended: true }] }
    - resume_tenant: { tenant: "t${prefix}", reason: paid }
      gives: { suspended: false, changed: true }
    - resume_tenant: { tenant: "misspelt${prefix}", reason: paid }
      gives: { changed: false, warning: /has no sequences/ }
    - next: { prefix: "t${prefix}:${prefix}" }
      gives: { counter: 1 }
    - unconfirmed: { prefix: "*:${prefix}", drawn_before: "2999-01-01T00:00:00Z" }
      gives: { numbers: [{ prefix: "t${prefix}:${prefix}", document_date: /^20/ }] }
    - void: { prefix: "t${prefix}:${prefix}", counter: 1, reason: spoilt }
      gives: { state: void }
    - explain: { prefix: "t${prefix}:${prefix}", full_number: "${prefix}000001", reason: the printer jammed }
      gives: { message_id: /./ }
    - gaps: { prefix: "*:${prefix}" }
      gives: { gaps: [{ prefix: "t${prefix}:${prefix}", reason: spoilt }] }
    - delete_sequence: { prefix: "t${prefix}:${prefix}", reason: left, force: true }
      gives: { issued: 1 }
    - add_tenant: { tenant: "t${prefix}" }
      fails: { code: CONFLICT, field: restart_deleted }
    - add_tenant: { tenant: "t${prefix}", restart_deleted: true }
      gives: { restarted: ["t${prefix}:${prefix}"] }
    - add_tenant: { tenant: "T${prefix}" }
      gives: { warning: /differ only in letter case/ }

- name: numbers that were never confirmed are listed, and a document's number is found without a draw
  steps:
    - client: {}
    - next: { prefix: "${prefix}", document_ref: booked }
      gives: { counter: 1 }
    - next: { prefix: "${prefix}", document_ref: dropped }
      gives: { counter: 2 }
    - confirm: { prefix: "${prefix}", counter: 1 }
      gives: { state: confirmed }
    - unconfirmed: { prefix: "${prefix}", drawn_before: "2999-01-01T00:00:00Z" }
      gives: { numbers: [{ first_full_number: "${prefix}000002", document_ref: dropped, count: 1 }], next: null }
    - find: { prefix: "${prefix}", document_ref: dropped }
      gives: { full_numbers: ["${prefix}000002"], batch_id: /./ }
    - release: { prefix: "${prefix}", counter: 2, reason: dropped }
      gives: { state: released }
    - find: { prefix: "${prefix}", document_ref: dropped }
      gives: null
    - find: { prefix: "${prefix}-never-used", document_ref: dropped }
      gives: null

- name: periods are closed, softly and for good
  steps:
    - client: { api_key: administrator }
    - next: { prefix: "${prefix}", document_date: "2026-10-01" }
      gives: { counter: 1 }
    - close_period: { prefix: "${prefix}", period: "2026-10", mode: hard, reason: audited }
      gives: { first_day: "2026-10-01", last_day: "2026-10-31", mode: hard, message: /no longer change/ }
    - next: { prefix: "${prefix}", document_date: "2026-10-01" }
      fails: { code: CONFLICT }
    - closings: { prefix: "${prefix}" }
      gives: [{ first_day: "2026-10-01", last_day: "2026-10-31", mode: hard }]

- name: administrators delete a sequence that was created by mistake
  steps:
    - client: { api_key: administrator }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - delete_sequence: { prefix: "${prefix}", reason: misspelt }
      fails: { code: CONFLICT }
    - delete_sequence: { prefix: "${prefix}", reason: misspelt, force: true }
      gives: { issued: 1, message: /deleted/ }
    - get_config: { prefix: "${prefix}" }
      gives: null

- name: a change of a definition returns its warnings
  steps:
    - client: { api_key: administrator }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - delete_sequence: { prefix: "${prefix}", reason: misspelt, force: true }
      gives: { issued: 1 }
    - update_config:
        { prefix: "${prefix}", change: { template: "{PREFIX}/{YYYY}-{SEQ}", reset_rule: yearly, start: 4711 } }
      gives: { warning: /can repeat its earlier numbers; it restarts yearly at 4711/ }
    - update_config: { prefix: "${prefix}", change: { description: invoices } }
      gives: { warning: "" }

- name: health reports on one node
  steps:
    - client: {}
    - health: {}
      gives: { serving: true, details: { cluster_healthy: "true" } }

# Rejections

- name: a validation error names the field and the request id
  steps:
    - client: {}
    - next: { prefix: a b, request_id: request-1 }
      fails: { code: VALIDATION_ERROR, field: prefix, message: /^prefix must be 1 to 50 of/, request_id: request-1 }
    - next: { prefix: "${prefix}", document_date: "2026-02-30" }
      fails: { code: VALIDATION_ERROR, field: document_date }
    - next: { prefix: "${prefix}", request_id: "two\nlines" }
      fails: { code: VALIDATION_ERROR, field: x-request-id }

- name: a client with invalid addresses or an invalid deadline is rejected
  not_in: fetch
  steps:
    - client: { at: ["http://127.0.0.1:8080"] }
      fails: { code: VALIDATION_ERROR, field: addresses, message: /gRPC/ }
    - client: { deadline_ms: -1 }
      fails: { code: VALIDATION_ERROR, field: /^deadline/ }

- name: a certificate must be PEM contents, not a path
  # With these clients, the program loads its certificates itself (in Go, into a tls.Config).
  not_in: Go fetch
  steps:
    - client: { at: [tls], tls: { ca: path } }
      fails: { code: VALIDATION_ERROR, field: tls, message: /^tls.ca .*PEM/ }

- name: a call needs a key with the right role
  steps:
    - client: { api_key: nobody's }
    - next: { prefix: "${prefix}" }
      fails: { code: UNAUTHENTICATED }
    - client: { api_key: client }
    - reset: { prefix: "${prefix}", new_value: 100, reason: none }
      fails: { code: FORBIDDEN }

- name: a call without a usable token sends nothing, and its error doesn't quote the token
  steps:
    - client: { at: [loses-all], tokens: [null, "", "Bearer abc"] }
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, field: token, message: /^the token function failed or timed out$/ }
    - next: { prefix: "${prefix}" }
      fails: &unusable
        code: VALIDATION_ERROR
        field: token
        message: /^token must be printable ASCII characters without spaces$/
    - next: { prefix: "${prefix}" }
      fails: *unusable
      asked: 0

- name: concurrent calls get distinct numbers
  steps:
    - client: {}
    - next: { prefix: "${prefix}" }
      times: 40
      gives: { replayed: false }
    - status: { prefix: "${prefix}" }
      gives: { current_counter: 40, total_generated: 40 }

- name: a closed client rejects calls
  steps:
    - client: {}
    - close: {}
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED }

- name: closing a client ends its calls in flight, and their errors include the keys
  not_in: fetch
  steps:
    - client: { at: [hangs], deadline_ms: 2000 }
    - next: { prefix: "${prefix}" }
      times: 40
      closing: true
      fails: { code: OUTCOME_UNKNOWN, idempotency_key: /./ }
      asked: 9

# Many draws at once: more than eight at a node share a stream

- name: concurrent draws share a stream, and each gets its own response
  not_in: fetch
  steps:
    - client: { at: [gathers] }
    - next: { prefix: "${prefix}", document_date: "2026-02-30" }
      times: 40
      fails: { code: VALIDATION_ERROR, field: document_date, request_id: /./ }
      asked: 9
    - client: { at: [gathers] }
    - next: { prefix: "${prefix}" }
      times: 40
      gives: { replayed: false }
      asked: 9
    - next: { prefix: "${prefix}" }
      gives: { counter: 41 }
      asked: 10

- name: streamed draws whose responses are lost are retried, each with its own key
  not_in: fetch
  steps:
    - client: { at: [loses-streams] }
    - next: { prefix: "${prefix}" }
      times: 40
      gives: { prefix: "${prefix}" }
    - status: { prefix: "${prefix}" }
      gives: { total_generated: 40 }

- name: draws use unary calls if a node doesn't support streams
  not_in: fetch
  steps:
    - client: { at: [knows-no-streams] }
    - next: { prefix: "${prefix}" }
      times: 40
      gives: { replayed: false }
      asked: 41

- name: draws use unary calls if a stream is silent while other draws succeed
  not_in: fetch
  steps:
    - client: { at: [hangs-streams], deadline_ms: 6000 }
    - next: { prefix: "${prefix}" }
      times: 40
      gives: { replayed: false }

# Overload: beyond 256 draws in flight, a draw is sent only if more draws than are in flight have succeeded within the last
# quarter of its attempt's timeout. The others wait: oldest first within a sequence, and sequences take turns. A draw ends
# unsent when a second is left of its deadline, or a quarter if that is less. A node that completes no draw for 1.5 s is
# silent: draws go to another node, where the stuck ones don't count.
# test/clients/overload.ts tests the limit, the turns and a silent node, because it can hold single draws.

- name: numbers follow the order of the calls, also while a new client looks for the leader
  not_in: fetch Go threads
  steps:
    - client: { deadline_ms: 120000 }
    - next: { prefix: "${prefix}" }
      times: 1000
      in_order: true
      gives: { prefix: "${prefix}" }

- name: closing the TypeScript client finishes the draws that are still waiting
  only_in: TypeScript
  steps:
    - client: { deadline_ms: 120000 }
    - next: { prefix: "${prefix}" }
      times: 600
      closing: true
      gives: { prefix: "${prefix}" }

- name: beyond 256 unanswered draws, a draw waits and ends unsent, but other calls are sent
  not_in: fetch
  steps:
    - client: { at: [stalls], deadline_ms: 120000 }
    - next: { prefix: "${prefix}" }
      times: 256
      meanwhile:
        - next: { prefix: "${prefix}", deadline_ms: 200 }
          fails: { code: NOT_EXECUTED, message: /was not sent/, request_id: /./ }
        - next_batch: { prefix: "${prefix}", count: 2, deadline_ms: 200 }
          fails: { code: NOT_EXECUTED, message: /was not sent/ }
        - health: {}
          gives: { serving: true }
      gives: { replayed: false }
    - next: { prefix: "${prefix}" }
      gives: { counter: 257 }

- name: a burst of more than 256 draws outlasts an outage
  not_in: fetch
  steps:
    - client: { at: [firewalls] }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - firewalls: { refuse_ms: 300 }
    - next: { prefix: "${prefix}" }
      times: 400
      gives: { prefix: "${prefix}" }
    - next: { prefix: "${prefix}" }
      gives: { counter: 402 }

# What happens when nodes and connections fail

- name: draws continue when the leader dies
  steps:
    - client: {}
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - kill: leader
    - next: { prefix: "${prefix}" }
      gives: { counter: 2 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 3 }

- name: calls skip an unreachable node, even if they aren't safe to retry
  steps:
    - client: { at: [nobody, nodes] }
    - next: { prefix: "${prefix}", idempotency_key: "" }
      gives: { counter: 1 }
    - next: { prefix: "${prefix}", idempotency_key: "" }
      gives: { counter: 2 }
    - next: { prefix: "${prefix}", idempotency_key: "" }
      gives: { counter: 3 }
    - next: { prefix: "${prefix}", idempotency_key: "" }
      gives: { counter: 4 }

- name: a refused connection is NOT_EXECUTED
  steps:
    - client: { at: [nobody], attempts_max: 3 }
    - next: { prefix: "${prefix}" }
      fails:
        code: NOT_EXECUTED
        message: '/^No Folio node answers at 127.0.0.1:.*"npx folio-numbers cluster".\n127.0.0.1:/'
        request_id: /./

- name: a node that is down doesn't hide why another one rejected the call
  not_in: fetch
  steps:
    - client: { at: [no-leader, nobody], attempts_max: 3 }
    # The attempts alternate, so one of these two calls ends at the node that is down.
    - status: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /no leader/ }
    - status: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /no leader/ }

- name: a draw whose response is lost is retried with its generated key, and draws one number
  steps:
    - client: { at: [loses-first] }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1, replayed: true }
      asked: 2
    - status: { prefix: "${prefix}" }
      gives: { total_generated: 1 }

- name: a batch whose response is lost is retried, and draws its numbers once
  steps:
    - client: { at: [loses-first] }
    - next_batch: { prefix: "${prefix}", count: 5 }
      gives: { first_counter: 1, last_counter: 5, replayed: true }
      asked: 2

- name: a draw without a key isn't retried if its response is lost
  steps:
    - client: { at: [loses-first] }
    - next: { prefix: "${prefix}", idempotency_key: "" }
      fails: { code: OUTCOME_UNKNOWN }
      asked: 1
    - status: { prefix: "${prefix}" }
      gives: { total_generated: 1 }

- name: adding a tenant is retried if its response is lost
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { per_tenant: true } }
      gives: { per_tenant: true }
    - client: { at: [loses-first], api_key: administrator }
    - add_tenant: { tenant: "lost${prefix}" }
      gives: { tenant: "lost${prefix}" }
      asked: 2
    - get_config: { prefix: "lost${prefix}:${prefix}" }
      gives: { version: 1 }

- name: only an administrator can end the skipping after a restore
  steps:
    - client: {}
    - end_skipping: { reason: all lists are imported }
      fails: { code: FORBIDDEN }
    - client: { api_key: administrator }
    - end_skipping: { reason: all lists are imported }
      gives: { was_skipping: false, counters: [], more: false }

- name: resets and updates aren't retried if their responses are lost
  steps:
    - client: { at: [loses-all], api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { padding: 8 } }
      fails: { code: OUTCOME_UNKNOWN }
      asked: 1
    - reset: { prefix: "${prefix}", new_value: 5, reason: a test }
      fails: { code: OUTCOME_UNKNOWN }
      asked: 2

- name: a draw with an unknown outcome reports its key, and that key finds its number
  steps:
    - client: { at: [loses-all], attempts_max: 2 }
    - next: { prefix: "${prefix}" }
      fails: { code: OUTCOME_UNKNOWN, idempotency_key: /./, message: /repeat it with the idempotency key/ }
      asked: 2
    - client: {}
    - next: { prefix: "${prefix}", idempotency_key: "${key}" }
      gives: { counter: 1, replayed: true }

- name: a list of numbers is confirmed in one call, which fails if any of them is rejected
  steps:
    - client: {}
    - next_batch: { prefix: "${prefix}", count: 3 }
      gives: { count: 3 }
    - confirm_batch: { numbers: [{ each: [3, 4], prefix: "${prefix}", full_number: "${prefix}00000#" }] }
      fails: { code: NOT_FOUND, field: numbers/1, message: /confirmed 1 of 2 numbers/ }
    - confirm_batch: { numbers: [{ each: [2, 3], prefix: "${prefix}", full_number: "${prefix}00000#" }] }
      gives: [{ state: confirmed, counter: 2, replayed: false }, { state: confirmed, counter: 3, replayed: true }]

- name: after a lost response, a list of confirms is only retried if each number names its draw
  steps:
    - client: {}
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - client: { at: [loses-first] }
    - confirm_batch: { numbers: [{ prefix: "${prefix}", full_number: "${prefix}000001", message_id: "${message}" }] }
      gives: [{ counter: 1, replayed: true }]
      asked: 2
    - client: { at: [loses-first] }
    - confirm_batch: { numbers: [{ prefix: "${prefix}", full_number: "${prefix}000001" }] }
      fails: { code: OUTCOME_UNKNOWN }
      asked: 1

- name: a list of documents is numbered in one call, which is retried after a lost response
  steps:
    - client: { at: [loses-first] }
    - number_documents: { prefix: "${prefix}", documents: [{ each: [1, 2], document_ref: "run-#", site: B1 }] }
      gives: [{ counter: 1, replayed: true }, { counter: 2, replayed: true }]
      asked: 2
    - client: {}
    - number_documents: { prefix: "${prefix}", documents: [{ each: [2, 3], document_ref: "run-#", site: B1 }] }
      gives: [{ counter: 2, replayed: true }, { counter: 3, replayed: false }]
    - number_documents: { prefix: "${prefix}", documents: [{ each: [1, 4], document_ref: "run-#", site: B2 }] }
      fails:
        { code: IDEMPOTENCY_MISMATCH, field: documents/0, message: /numbered 1 of 4 documents/, rejected: [0, 1, 2] }

- name: a list of numbers is released or voided in one call, whose error has every rejected position
  steps:
    - client: {}
    - next_batch: { prefix: "${prefix}", count: 4 }
      gives: { count: 4 }
    - void_batch: { numbers: [{ each: [2, 2], prefix: "${prefix}", full_number: "${prefix}00000#" }], reason: spoilt }
      gives: [{ state: void, counter: 2, replayed: false }]
    - release_batch:
        { numbers: [{ each: [1, 6], prefix: "${prefix}", full_number: "${prefix}00000#" }], reason: unused }
      fails: { code: CONFLICT, field: numbers/1, message: /released 3 of 6 numbers/, rejected: [1, 4, 5] }
    - release_batch:
        { numbers: [{ each: [3, 4], prefix: "${prefix}", full_number: "${prefix}00000#" }], reason: unused }
      gives: [{ state: released, counter: 3, replayed: true }, { state: released, counter: 4, replayed: true }]

- name: a confirm, release or void whose responses are all lost has an unknown outcome
  steps:
    - client: {}
    - reserve: { prefix: "${prefix}", ttl_seconds: 600, count: 2 }
      gives: { counter: 1 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 3 }
    - client: { at: [loses-all], attempts_max: 2 }
    - confirm: { reservation_id: "${reservation}", counter: 1 }
      fails: { code: OUTCOME_UNKNOWN }
      asked: 2
    - release: { reservation_id: "${reservation}" }
      fails: { code: OUTCOME_UNKNOWN }
      asked: 4
    - void: { prefix: "${prefix}", counter: 3, message_id: "${message}", reason: spoilt }
      fails: { code: OUTCOME_UNKNOWN }
      asked: 6
    - client: {}
    - gaps: { prefix: "${prefix}" }
      gives: { gaps: [{ state: released }, { state: void }] }

- name: after a lost response, a conflict with the reservation or number is definite, but one with the document is not
  steps:
    - client: {}
    - reserve: { prefix: "${prefix}", ttl_seconds: 600 }
      gives: { counter: 1 }
    - client: { at: [loses-first] }
    - confirm: { reservation_id: "${reservation}", document_ref: one }
      gives: { state: confirmed, replayed: true }
    - client: { at: [loses-first] }
    - release: { reservation_id: "${reservation}" }
      fails: { code: CONFLICT, field: reservation_id }
      asked: 2
    - client: { at: [loses-first] }
    - release: { reservation_id: "${reservation}", counter: 1 }
      fails: { code: CONFLICT, field: counter }
      asked: 2
    - client: { at: [loses-first] }
    - confirm: { reservation_id: "${reservation}", document_ref: two }
      fails: { code: OUTCOME_UNKNOWN, message: /CONFLICT/ }
      asked: 2

- name: after a lost response, a release has an unknown outcome if another draw has its number
  steps:
    - client: {}
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - client: { at: [loses-first] }
    - release: { prefix: "${prefix}", counter: 1, message_id: 1-0, reason: cancelled }
      fails: { code: OUTCOME_UNKNOWN, message: /CONFLICT.*belongs to the draw/ }
      asked: 2

- name: a read whose response is lost is retried, and finally fails as NOT_EXECUTED
  steps:
    - client: { at: [loses-first] }
    - health: {}
      gives: { serving: true }
      asked: 2
    - client: { at: [loses-all], attempts_max: 3 }
    - health: {}
      fails: { code: NOT_EXECUTED }
      asked: 3

- name: any call that was rejected before it reached a node is retried
  steps:
    - client: { at: [refuses-first], api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { padding: 8 } }
      gives: { padding: 8, version: 1 }
      asked: 2

- name: a hung node doesn't use up the deadline of a retryable call
  steps:
    - client: { at: [hangs, nodes], deadline_ms: 4500 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 2 }

- name: connections that a firewall has forgotten are replaced within the deadline
  steps:
    - client: { at: [firewalls], deadline_ms: 4500 }
    - health: {}
      gives: { serving: true }
    - health: {}
      gives: { serving: true }
    - health: {}
      gives: { serving: true }
    - firewalls: forget
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }

- name: a call outlasts an outage that is shorter than its deadline
  steps:
    - client: { at: [firewalls] }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - firewalls: { refuse_ms: 1500 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 2 }

- name: during an outage, a client that was connected doesn't advise starting a new cluster
  steps:
    - client: { at: [firewalls], attempts_max: 6 }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - firewalls: close
    # A client may only notice the closed connections during its next call.
    - get_config: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED }
    - get_config: { prefix: "${prefix}" }
      fails:
        code: NOT_EXECUTED
        message: '/^No Folio node answers at [0-9.:, ]+ This client has reached the cluster before, so check [a-z ]+\.\n/'

- name: a deadline of 90 days works, although it overflows a timer
  steps:
    - client: { deadline_ms: 7776000000 }
    - next: { prefix: "${prefix}" }
      times: 20
      gives: { prefix: "${prefix}" }

- name: the largest safe integer works as a deadline
  # A time.Duration ends at 292 years, and the fetch client has no events.
  not_in: Go fetch
  steps:
    - client: { deadline_ms: 9007199254740991 }
    - next: { prefix: "${prefix}" }
      times: 300
      gives: { prefix: "${prefix}" }
    - events: { prefix: "${prefix}", take: 1 }
      gives: [{ prefix: "${prefix}" }]

- name: a client that has never reached a node gives up, however long its deadline
  steps:
    - client: { at: [nobody, nobody, nobody, nobody], deadline_ms: 86400000 }
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /To start one/ }

- name: the error names the cause when the port is the wrong one, or only one side uses TLS
  not_in: fetch
  steps:
    - client: { at: [rest], attempts_max: 2 }
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /not the gRPC port/ }
    - client: { at: [tls], attempts_max: 2 }
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /requires TLS/ }
    - client: { at: [nodes], tls: { ca: ours }, attempts_max: 2 }
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /does not use TLS/ }

- name: over REST, the error names a wrong port or scheme
  only_in: fetch
  steps:
    - client: { at: ["http://127.0.0.1:8080/api/v1"] }
      fails: { code: VALIDATION_ERROR, field: addresses }
    - client: { at: [grpc], attempts_max: 1 }
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /this is the gRPC port/ }
    - client: { at: [nodes], tls: { ca: ours }, attempts_max: 2 }
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /does not use TLS/ }

- name: the error names a proxy from the environment
  # Go reads its environment once, and never uses a proxy for this machine's addresses.
  not_in: Go fetch
  steps:
    - http_proxy: nobody
    - client: { at: [rest], attempts_max: 2 }
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /the proxy in http_proxy.*no_proxy/ }

- name: calls end with their deadline
  steps:
    - client: { at: [hangs], deadline_ms: 1200 }
    - next: { prefix: "${prefix}" }
      times: 40
      fails: { code: OUTCOME_UNKNOWN, idempotency_key: /./ }

- name: the audit trail comes in pages, in either order, and by document
  steps:
    - client: { api_key: administrator }
    - next: { prefix: "${prefix}", document_ref: "${prefix}order" }
      gives: { counter: 1 }
    - reset: { prefix: "${prefix}", new_value: 9, reason: tidied }
      gives: { new_value: 9 }
    - audit: { prefix: "${prefix}", limit: 1 }
      gives: { records: [{ kind: drawn, first_full_number: "${prefix}000001" }], next: /./ }
    - audit: { prefix: "${prefix}", newest_first: true }
      gives: { records: [{ kind: reset, details: { reason: tidied, new_value: "9" } }, { kind: drawn }] }
    - audit: { document_ref: "${prefix}order" }
      gives: { records: [{ prefix: "${prefix}", count: 1 }] }
    - audit: { from_time: yesterday }
      fails: { code: VALIDATION_ERROR, field: from_time }

- name: with their draw, a document's events include its void
  not_in: fetch
  steps:
    - client: {}
    - next: { prefix: "${prefix}", document_ref: order 4711 }
      gives: { counter: 1 }
    - void: { prefix: "${prefix}", counter: 1, reason: spoilt }
      gives: { state: void }
    - events: { take: 2, prefix: "${prefix}", document_ref: order 4711, with_draw: true }
      gives: [{ kind: drawn }, { kind: voided, first_full_number: "${prefix}000001", document_ref: order 4711 }]

- name: events resume after a broken stream, without gaps or duplicates
  not_in: fetch
  steps:
    - client: {}
    - next_batch: { prefix: "${prefix}", count: 2500 }
      gives: { count: 2500 }
    - next: { prefix: "${prefix}", document_ref: order 4711 }
      gives: { counter: 2501 }
    - client: { at: [cuts-first] }
    - events: { take: 4, prefix: "${prefix}", expand: true }
      gives:
        - {
            message_id: /-1000$/,
            cursor: /-1000~/,
            kind: drawn,
            count: 2500,
            numbers: { 0: { counter: 1, full_number: "${prefix}000001" } },
          }
        - { message_id: /-2000$/, numbers: { 0: { counter: 1001 } } }
        - { message_id: "/^\\d+-\\d+$/", numbers: { 0: { counter: 2001 }, 499: { counter: 2500 } } }
        - { document_ref: order 4711, ranges: [{ first_counter: 2501, last_counter: 2501 }] }
      asked: 2
    - events: { take: 1, prefix: "${prefix}", after: nonsense }
      fails: { code: VALIDATION_ERROR, field: after }

# Importing numbers from a previous system, and exporting verifiable records

- name: numbers from an old system are imported, and a dry run reports the same result
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { template: "${prefix}{YYYY}/{SEQ:3}", reset_rule: yearly } }
      gives: { version: 1 }
    - import_numbers:
        prefix: "${prefix}"
        numbers: &numbers
          - { full_number: "${prefix}2025/002", document_ref: order 17 }
          - { full_number: "${prefix}2025/003", count: 40, document_date: "2025-06-30" }
        reason: from the old system
        dry_run: true
      gives: &imported
        taken_over: 41
        repeated: 0
        series:
          - period: "2025"
            first_full_number: "${prefix}2025/002"
            last_full_number: "${prefix}2025/042"
            count: 41
            missing: 1
    - status: { prefix: "${prefix}" }
      gives: { total_generated: 0 }
    - import_numbers: { prefix: "${prefix}", numbers: *numbers, reason: from the old system }
      gives: *imported
    - import_numbers: { prefix: "${prefix}", numbers: *numbers, reason: from the old system }
      gives: { taken_over: 0, repeated: 41 }
    - next: { prefix: "${prefix}", document_ref: order 17 }
      gives: { full_number: "${prefix}2025/002", replayed: true }
    - next: { prefix: "${prefix}", document_date: "2025-12-31" }
      gives: { full_number: "${prefix}2025/043" }
    - import_numbers: { prefix: "${prefix}", numbers: [{ full_number: X1 }], reason: a slip }
      fails: { code: VALIDATION_ERROR, field: numbers/0/full_number }

- name: an import whose response is lost is retried, and nothing is imported twice
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: {} }
      gives: { version: 1 }
    - client: { at: [loses-first], api_key: administrator }
    - import_numbers:
        { prefix: "${prefix}", numbers: [{ full_number: "${prefix}000001", count: 9 }], reason: from the old system }
      gives: { taken_over: 0, repeated: 9 }
      asked: 2

- name: a draw skips the rest of an import that failed halfway, and the next import names its document
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { template: "${prefix}-{SEQ}" } }
      gives: { version: 1 }
    # Document a has two numbers that are sent in different calls. The dry run misses that, so the import fails
    # halfway.
    - import_numbers:
        prefix: "${prefix}"
        numbers:
          - { full_number: "${prefix}-1", document_ref: a }
          - { each: [2, 1100], full_number: "${prefix}-#" }
          - { full_number: "${prefix}-1101", document_ref: a }
          - { full_number: "${prefix}-1102", document_ref: b }
        reason: from the old system
      fails: { code: CONFLICT, field: numbers/1100/document_ref }
    - next: { prefix: "${prefix}", document_ref: b }
      gives: { counter: 1103 }
    - import_numbers:
        prefix: "${prefix}"
        numbers:
          - { each: [1, 1101], full_number: "${prefix}-#" }
          - { full_number: "${prefix}-1102", document_ref: b }
        reason: from the old system
      gives:
        taken_over: 102
        repeated: 1000
        drawn_meanwhile: [{ document_ref: b, listed_number: "${prefix}-1102", drawn_number: "${prefix}-1103" }]

- name: a status shows an unfinished import, which an operator can give up
  steps:
    - client: { api_key: administrator }
    - update_config: { prefix: "${prefix}", change: { template: "${prefix}-{SEQ}" } }
      gives: { version: 1 }
    - import_numbers:
        prefix: "${prefix}"
        numbers:
          - { full_number: "${prefix}-1", document_ref: a }
          - { each: [2, 1100], full_number: "${prefix}-#" }
          - { full_number: "${prefix}-9999", document_ref: a }
        reason: from the old system
      fails: { code: CONFLICT, field: numbers/1100/document_ref }
    - status: { prefix: "${prefix}" }
      gives: { unfinished_imports: [{ last_full_number: "${prefix}-9999", last_counter: 9999, skipped: false }] }
    - give_up_import: { prefix: "${prefix}", last_full_number: "${prefix}-9999", reason: a typo }
      gives:
        message: "${prefix} no longer skips to ${prefix}-9999"
        warning: "the next number is ${prefix}-1001, and your previous system may have used it: if it did, import its remaining numbers before the next draw"
    - next: { prefix: "${prefix}" }
      gives: { counter: 1001 }

- name: all records of a sequence are exported, even if the stream breaks, and checkpoints prove them
  not_in: fetch
  steps:
    - client: {}
    - next: { prefix: "${prefix}" }
      times: 150
      gives: { replayed: false }
    - client: { at: [cuts-first] }
    - export_records: { prefix: "${prefix}" }
      gives: { 0: '/"record":1,.*"kind":"drawn"/', 149: '/"record":150,/' }
      asked: 2
    - export_records: { prefix: "${prefix}", period: "2020" }
      gives: []
    - export_records: { prefix: "${prefix}", to_time: yesterday }
      fails: { code: VALIDATION_ERROR, field: to_time }
    - checkpoints: { prefix: "${prefix}" }
      gives: { checkpoints: [{ prefix: "${prefix}", record: 150, signature: /./ }], next: null }
    - checkpoints: { limit: 1 }
      gives: { checkpoints: [{ link: "/^[0-9a-f]{64}$/" }], next: /./, journal: { prefix: "" } }

# Encrypted connections

- name: a node's TLS certificate must come from a trusted authority
  steps:
    - client: { at: [tls], tls: { ca: ours } }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
    - client: { at: [tls], tls: {}, attempts_max: 2 }
    - next: { prefix: "${prefix}" }
      fails: { code: NOT_EXECUTED, message: /A certificate was rejected/ }
      asked: 0

- name: a client presents its certificate for mutual TLS
  not_in: fetch
  steps:
    - client: { at: [mutual-tls], tls: { ca: ours, cert: ours, key: ours } }
    - next: { prefix: "${prefix}" }
      gives: { counter: 1 }
