# The initial sequences of a new cluster, used by `npm start`, `folio cluster` and docker compose.
# To define your own, copy this file and point SEQUENCES_FILE at it. `folio apply FILE` updates a running cluster.
# docs/reference/sequences.md lists the settings. Quote text values, because { } % : and # are special in YAML.
sequences:
  SG:
    format_template: "%s%06d"
    description: "General documents" # SG000001
  INV:
    format_template: "{PREFIX}{YYYY}-{SEQ:4}"
    reset_rule: yearly
    description: "Invoices" # INV2026-0001
  PO:
    format_template: "%s%08d"
    description: "Purchase orders" # PO00000001
  SO:
    format_template: "%s%06d"
    description: "Sales orders" # SO000001
  QUO:
    format_template: "%s%06d"
    description: "Quotations" # QUO000001
  INVOICE:
    format_template: "%s%06d"
    gap_policy: reuse
    description: "Invoices of several sites, and the demos" # INVOICE000001
