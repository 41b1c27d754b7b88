import { keyOf } from "../scenario.js";

// Tenants, and their copies of a shared definition.

export const TENANTS = `
folio config set SALE --template {PREFIX}-{SEQ:4} --per-tenant --no-tenant-required -o json
GET sequences/acme:SALE?or_shared=true
GET config/acme:SALE?or_shared=true
GET status/acme:SALE?or_shared=true
GET periods/acme:SALE/report?period=2026-03&or_shared=true
! GET sequences/acme:SALE
folio preview acme:SALE -o json
folio next acme:SALE --document-ref sale-1 -o json
folio import initech:SALE initech.csv -o json
folio import initech:SALE initech.csv --write --reason old -o json
folio import *:SALE companies.csv --tenant-column Company -o json
folio import *:SALE companies.csv --tenant-column Company --write --reason old -o json
! folio import *:SALE mistyped-company.csv --tenant-column Company --write --reason old -o json
folio reconcile *:SALE companies.csv --tenant-column Company -o *
folio config set SALE --description sales --update-copies --dry-run -o json
! folio config set SALE --description sales --update-copies -o json
folio config set SALE --description sales --update-copies --yes -o json
folio config set SALE --tenant-required -o json
! folio next globex:SALE
! folio preview globex:SALE
! folio next SALE
folio tenants add globex -o *
! folio tenants add no/body
folio next globex:SALE --document-ref sale-1 -o json
folio tenants suspend globex --reason unpaid -o *
! folio tenants suspend acme
! folio tenants suspend acme --reason unpaid --api-key ${keyOf("erp")}
! folio next globex:SALE
! POST next {"prefix":"globex:SALE"}
folio next globex:SALE --document-ref sale-1 -o json
folio tenants list -o *
folio tenants list --search glo -o json
folio tenants list --after acme --limit 1 -o json
folio tenants resume globex --reason paid -o *
folio next globex:SALE -o json
POST tenants/wayne {}
POST tenants/wayne/suspend {"reason":"unpaid"}
! POST tenants/wayne/resume {}
! folio import 0hooli:SALE initech.csv -o json
! folio import SALE initech.csv -o json
GET tenants?limit=2
! GET tenants?limit=0
POST tenants/wayne/resume {"reason":"paid"}
folio config delete wayne:SALE --reason mistake -o json
GET sequences/wayne:SALE?or_shared=true
! POST tenants/wayne {"restart_deleted":false}
! POST tenants/wayne {"client_id":"signup"}
POST tenants/wayne {"client_id":"signup","restart_deleted":true}
folio tenants add stark oscorp -o json
folio batch stark:SALE 3 -o json
folio config delete stark:SALE --reason left --force -o json
folio tenants add stark --restart-deleted -o json
! folio reset stark:SALE 1 --reason back
folio reset stark:SALE 3 --reason back -o json
POST tenants/nobody/suspend {"reason":"unpaid"}
POST tenants/nobody/resume {"reason":"paid"}
folio config set SALE --no-tenant-required -o json
folio find SALE-0001 -o json
folio find SALE-0001 --in acme:* -o json
folio close *:SALE 2025-12 --dry-run -o json
folio gaps *:SALE -o *
folio unconfirmed *:SALE --before 2027-01-01T00:00:00Z -o *
folio find *:SALE --document-ref sale-1 -o json
GET gaps/*:SALE
GET unconfirmed/*:SALE?drawn_before=2027-01-01T00:00:00Z
GET sequences?prefix=*:SALE
GET numbers?prefix=*:SALE&document_ref=sale-1
GET audit?prefix=globex:*
GET audit?kind=tenantChanged
folio next acme:SALE --document-ref 0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10 -o json
folio next acme:SALE --document-ref 0B9C6F1E-7A52-4D3B-9E41-5C8F2A7D6B10 -o json
folio find 0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10 -o json
GET audit?document_ref=0B9C6F1E-7A52-4D3B-9E41-5C8F2A7D6B10
`;

/** The default of `tenant_required`. */
export const NEW_SHARED = `
POST sequences/STRICT {"per_tenant":true,"allow_overlap":true}
! POST next {"prefix":"Acme:STRICT"}
`;
