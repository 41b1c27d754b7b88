import { spawnSync } from "node:child_process";
import { fromBinary } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  FieldDescriptorProto_Label,
  FieldDescriptorProto_Type,
  type FileDescriptorSet,
  FileDescriptorSetSchema,
  type ServiceDescriptorProto,
} from "@bufbuild/protobuf/wkt";
import { WAIT_MS } from "../cluster/harness/wait.js";
import type { Surface, Trait } from "./surface.js";

/** The formats on disk and between nodes, where only field numbers matter. */
export const INTERNAL = /^folio\./;

/** @param source a folder, or another input of buf, which may read `stdin` */
export function compileProtocols(source: string, stdin?: Buffer): FileDescriptorSet {
  const options = ["--as-file-descriptor-set", "--exclude-source-info", "-o", "-"];
  const { stdout, stderr, status } = spawnSync(
    process.execPath,
    ["node_modules/@bufbuild/buf/bin/buf", "build", ...options, "--", source],
    { input: stdin, maxBuffer: 64 * 1024 * 1024, timeout: WAIT_MS },
  );
  if (status !== 0) throw new Error(`buf could not read ${source}: ${stderr}`);
  return fromBinary(FileDescriptorSetSchema, stdout);
}

/** The messages and calls of every protocol. */
export function protocolSurface(): Surface {
  const surface = new Map<string, readonly Trait[]>();
  for (const file of compileProtocols("proto").file) {
    for (const message of file.messageType) addMessage(surface, file.package, message);
    for (const service of file.service) addService(surface, file.package, service);
  }
  return surface;
}

function addMessage(surface: Map<string, readonly Trait[]>, parent: string, message: DescriptorProto): void {
  const name = `${parent}.${message.name}`;
  surface.set(name, []);
  for (const field of message.field) {
    const isRepeated = field.label === FieldDescriptorProto_Label.REPEATED;
    const type = field.typeName.slice(1) || FieldDescriptorProto_Type[field.type];
    const traits: Trait[] = [`type=${isRepeated ? "repeated " : ""}${type}`];
    if (INTERNAL.test(name)) surface.set(`${name}.${field.number}`, traits);
    else
      surface.set(`${name}.${field.name}`, [`number=${field.number}`, `optional=${field.proto3Optional}`, ...traits]);
  }
  for (const nested of message.nestedType) addMessage(surface, name, nested);
  for (const { name: enumeration, value } of message.enumType) {
    for (const one of value) surface.set(`${name}.${enumeration}.${one.name}`, [`number=${one.number}`]);
  }
}

function addService(surface: Map<string, readonly Trait[]>, parent: string, service: ServiceDescriptorProto): void {
  const name = `${parent}.${service.name}`;
  surface.set(name, []);
  for (const { name: rpc, inputType, outputType, clientStreaming, serverStreaming } of service.method) {
    const request = `${clientStreaming ? "stream " : ""}${inputType.slice(1)}`;
    const response = `${serverStreaming ? "stream " : ""}${outputType.slice(1)}`;
    surface.set(`${name}.${rpc}`, [`request=${request}`, `response=${response}`]);
  }
}
