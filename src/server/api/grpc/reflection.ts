import type { handleBidiStreamingCall, Server, ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";
import { ReflectionService } from "@grpc/reflection";
import { fileDescriptor as healthFileDescriptor } from "../../../generated/health/v1/health.descriptor.js";
import { fileDescriptor as olderFileDescriptor } from "../../../generated/sequential_id/sequential_id.descriptor.js";
import { fileDescriptor } from "../../../generated/sequentialid/sequential_id.descriptor.js";
import type { PluginProtocol } from "./service-definitions.js";

const METHOD = "ServerReflectionInfo";
const SERVICES = ["grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection"] as const;

type Handler = handleBidiStreamingCall<unknown, unknown>;

interface Service {
  readonly definition: ServiceDefinition;
  readonly handlers: UntypedServiceImplementation;
}

/**
 * Adds server reflection, v1 and v1alpha, for the public API and the standard health service. The library is set up on
 * first use, because parsing the descriptors would take a tenth of the start-up time.
 */
export function addReflection(server: Server, plugins: readonly PluginProtocol[]): void {
  let services: readonly Service[] | undefined;
  SERVICES.forEach((name, index) => {
    const service = (): Service => {
      services ??= reflectionServices(plugins.map((plugin) => plugin.fileDescriptor));
      const found = services[index];
      if (found === undefined) throw new Error(`@grpc/reflection has no ${name}`);
      return found;
    };
    const method = () => reflectionMethod(service().definition);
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
    const handler: Handler = (call) => (service().handlers[METHOD] as Handler)(call);
    server.addService(definition, { [METHOD]: handler });
  });
}

function reflectionMethod(definition: ServiceDefinition) {
  const method = definition[METHOD];
  if (method === undefined) throw new Error(`@grpc/reflection has no ${METHOD}`);
  return method;
}

/** The library's services, in the order of SERVICES. */
function reflectionServices(pluginDescriptors: readonly string[]): readonly Service[] {
  const descriptors = [fileDescriptor, olderFileDescriptor, healthFileDescriptor, ...pluginDescriptors];
  const fileDescriptorProtos = descriptors.map((file) => Buffer.from(file, "base64"));
  // The library expects a package definition, but reads only the file descriptors in it. So they are wrapped in a dummy
  // enum, the one kind of definition that needs no codec.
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
