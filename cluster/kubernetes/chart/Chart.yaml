apiVersion: v2
name: folio
description: Raft-replicated sequential document numbers for ERP and billing systems
type: application
version: 0.25.0
appVersion: 0.25.0
kubeVersion: ">=1.28.0-0"
