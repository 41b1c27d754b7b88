# The standard health service's descriptor, for server reflection. The one that grpc-health-check builds at run time
# misnames a map's entry type, so grpcurl and other Go programs reject it.
version: v2
inputs:
  - directory: node_modules/grpc-health-check/proto
plugins:
  - local: [node, proto/protoc-gen-descriptor.mjs]
    out: src/generated
