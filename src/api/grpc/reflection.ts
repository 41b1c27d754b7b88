import type { handleBidiStreamingCall, Server, ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";
import { ReflectionService } from "@grpc/reflection";
import { service as healthService } from "grpc-health-check";
import { fileDescriptor as olderFileDescriptor } from "../../generated/sequential_id/sequential_id.descriptor.js";
import { fileDescriptor } from "../../generated/sequentialid/sequential_id.descriptor.js";
import type { PluginProtocol } from "./service-definitions.js";

const METHOD = "ServerReflectionInfo";
const SERVICES = ["grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection"] as const;

type Answer = handleBidiStreamingCall<unknown, unknown>;

interface Service {
  readonly definition: ServiceDefinition;
  readonly handlers: UntypedServiceImplementation;
}

/**
 * Server reflection, v1 and v1alpha: of the public API and of the standard health service. The library reads all descriptors when it is
 * made, a tenth of what a start takes, so it is made at the first question.
 */
export function addReflection(server: Server, plugins: readonly PluginProtocol[]): void {
  let made: readonly Service[] | undefined;
  SERVICES.forEach((name, place) => {
    const service = (): Service => {
      made ??= reflectionServices(plugins.map((plugin) => plugin.fileDescriptor));
      const found = made[place];
      if (found === undefined) throw new Error(`@grpc/reflection has no ${name}`);
      return found;
    };
    const method = () => methodOf(service().definition);
    const definition = {
      [METHOD]: {
        path: `/${name}/${METHOD}`,
        requestStream: true,
        responseStream: true,
        requestSerialize: (value: object) => method().requestSerialize(value),
        requestDeserialize: (bytes: Buffer) => method().requestDeserialize(bytes),
        responseSerialize: (value: object) => method().responseSerialize(value),
        responseDeserialize: (bytes: Buffer) => method().responseDeserialize(bytes),
      },
    };
    const handler: Answer = (call) => (service().handlers[METHOD] as Answer)(call);
    server.addService(definition, { [METHOD]: handler });
  });
}

function methodOf(definition: ServiceDefinition) {
  const method = definition[METHOD];
  if (method === undefined) throw new Error(`@grpc/reflection has no ${METHOD}`);
  return method;
}

/** In the order of SERVICES. */
function reflectionServices(ofPlugins: readonly string[]): readonly Service[] {
  const fileDescriptorProtos = [
    ...[fileDescriptor, olderFileDescriptor, ...ofPlugins].map((file) => Buffer.from(file, "base64")),
    ...Object.values(healthService).flatMap((method) => method.requestType.fileDescriptorProtos),
  ];
  // The library looks at nothing but the descriptors; of its kinds of definition this one needs no codec.
  const files = { format: "Protocol Buffer 3 EnumDescriptorProto", type: {}, fileDescriptorProtos } as const;
  const services: Service[] = [];
  const collector = {
    addService: (definition: ServiceDefinition, handlers: UntypedServiceImplementation) => {
      services.push({ definition, handlers });
    },
  };
  new ReflectionService({ files }).addToServer(collector as unknown as Server);
  return services;
}
