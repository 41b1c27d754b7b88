# The public API: int64 arrives as bigint and is checked against 2^53-1 at the edge.
version: v2
inputs:
  - directory: proto
    paths: [proto/sequentialid, proto/sequential_id, proto/stock]
plugins:
  - local: node_modules/.bin/protoc-gen-ts_proto
    out: src/generated
    opt:
      - esModuleInterop=true
      - importSuffix=.js
      - forceLong=bigint
      - outputServices=grpc-js
      - outputJsonMethods=false
      - outputPartialMethods=true
      # TypeScript 7.1 rejects the declarations of exact types.
      - useExactTypes=false
      - useOptionals=none
      - exportCommonSymbols=false
      - annotateFilesWithVersion=false
  # What server reflection answers with.
  - local: [node, proto/protoc-gen-descriptor.mjs]
    out: src/generated
