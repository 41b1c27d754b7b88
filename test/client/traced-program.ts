// Draws once in each of many traces, and prints their ids. Its parameter is a node's address.
import { createRequire } from "node:module";
import { context, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { GrpcInstrumentation } from "@opentelemetry/instrumentation-grpc";
import { TracerProvider } from "@opentelemetry/sdk-trace";
import { FolioClient } from "../../src/client/folio-client.js";

const client = new FolioClient({ addresses: process.argv.slice(2) });
for (let count = 0; count < 4; count++) await client.next("SG");

context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
trace.setGlobalTracerProvider(new TracerProvider());
new GrpcInstrumentation().enable();
// The instrumentation patches a module when it is required.
createRequire(import.meta.url)("@grpc/grpc-js");

const request = () =>
  trace.getTracer("shop").startActiveSpan("request", async (span) => {
    await client.next("SG");
    span.end();
    return span.spanContext().traceId;
  });
const sequential: string[] = [];
for (let count = 0; count < 6; count++) sequential.push(await request());
const concurrent = await Promise.all(Array.from({ length: 30 }, request));
process.stdout.write(JSON.stringify({ sequential, concurrent }));
