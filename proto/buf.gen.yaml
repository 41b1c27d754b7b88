# Internal protocols: counters are bounded to safe integers on entry, so int64 is a plain number.
version: v2
inputs:
  - directory: proto
    paths: [proto/folio]
  # The details of a gRPC error.
  - directory: clients/proto
plugins:
  - local: node_modules/.bin/protoc-gen-ts_proto
    out: src/generated
    opt:
      - esModuleInterop=true
      - importSuffix=.js
      - forceLong=number
      - oneof=unions-value
      - outputServices=false
      - outputJsonMethods=false
      - outputPartialMethods=false
      - outputTypeAnnotations=false
      - useOptionals=none
      - exportCommonSymbols=false
      - annotateFilesWithVersion=false
