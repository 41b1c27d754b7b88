import { keyOf } from "../scenario.js";

// The cluster's settings, members, backups and keys.

export const SETTINGS = `
folio change-settings --no-auto-create --reason defined --client-id setup -o *
! folio next UNDEFINED
GET cluster
folio change-settings --auto-create --idempotency-keys-max 5000 --reason tills -o json
folio next UNDEFINED -o json
! folio change-settings --idempotency-keys-max 1 --reason fewer
! folio change-settings --reason nothing
! folio change-settings --auto-create --reason tills --api-key ${keyOf("erp")}
POST cluster/settings {"idempotency_keys_max":6000,"reason":"tills"}
! POST cluster/settings {"reason":"nothing"}
folio audit --all --kind settingsChanged -o *
GET events?kind=settingsChanged
GET cluster/skipping
! folio finish-restore billing.csv --yes
folio finish-restore billing.csv --except *,*:* --dry-run -o csv
folio end-skipping --reason imported --yes -o *
! folio end-skipping --reason imported --yes --api-key ${keyOf("erp")}
POST cluster/end-skipping {"reason":"imported"}
! POST cluster/end-skipping {}
`;

export const CLUSTER = `
folio members -o *
folio members --voters 1 -o json
! folio members promote 9
! folio doctor
folio backup folio.backup -o json
! folio backup folio.backup
folio keys create till --role drawer --yes -o json
! folio keys create till --role drawer --yes
folio keys list -o *
folio keys revoke till -o json
GET cluster
GET /health
GET /ready
GET /metrics
`;
