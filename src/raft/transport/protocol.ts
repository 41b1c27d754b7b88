import { type ChannelOptions, Metadata, type ServiceDefinition } from "@grpc/grpc-js";
import type { NodeId } from "../core/types.js";
import { MESSAGE_LIMIT_BYTES } from "./transport.js";

/** The peer protocol's methods and limits, and how a node identifies itself. */

/**
 * A frame is one gRPC message, which carries several of the peers' messages (codec/frames.ts). Messages are packed into
 * frames of at most this size. A single message that is larger gets its own frame.
 */
export const FRAME_LIMIT_BYTES = 4 * 1024 * 1024;

const passThrough = (bytes: Buffer): Buffer => bytes;

/** gRPC only carries bytes. The codec encodes and decodes them. */
const OPAQUE = {
  requestSerialize: passThrough,
  requestDeserialize: passThrough,
  responseSerialize: passThrough,
  responseDeserialize: passThrough,
} as const;

export const PEER_SERVICE = {
  exchange: { path: "/folio.peer.v1.PeerService/Exchange", requestStream: true, responseStream: true, ...OPAQUE },
  fetchSnapshot: {
    path: "/folio.peer.v1.PeerService/FetchSnapshot",
    requestStream: false,
    responseStream: true,
    ...OPAQUE,
  },
  changeMembers: {
    path: "/folio.peer.v1.PeerService/ChangeMembers",
    requestStream: false,
    responseStream: false,
    ...OPAQUE,
  },
  describe: { path: "/folio.peer.v1.PeerService/Describe", requestStream: false, responseStream: false, ...OPAQUE },
} as const satisfies ServiceDefinition;

/**
 * gRPC's keepalive is the last resort, since the transport itself detects silence within 2 s and redials. With these
 * values, a stream ends once its peer has been gone for 8 to 13 s, but survives a peer's pause of 5 s.
 */
const KEEPALIVE = {
  "grpc.keepalive_time_ms": 5_000,
  "grpc.keepalive_timeout_ms": 8_000,
} as const;

const SIZES = {
  "grpc.max_receive_message_length": MESSAGE_LIMIT_BYTES,
  "grpc.max_send_message_length": MESSAGE_LIMIT_BYTES,
  "grpc.enable_channelz": 0,
} as const;

/** A connection without a call is closed after this long. A real peer makes its call right after connecting. */
const IDLE_MS = 2_000;

export const LISTENER_OPTIONS: ChannelOptions = {
  ...KEEPALIVE,
  ...SIZES,
  // The most concurrent calls on one connection. Folio's nodes stay below it, because they open a new connection for
  // each stream, snapshot or administrative call. It only limits other clients.
  "grpc.max_concurrent_streams": 8,
  // After a failed attempt, grpc-js may reconnect a channel that is already closed. Nothing else would close that connection.
  "grpc.max_connection_idle_ms": IDLE_MS,
};

export const DIALLER_OPTIONS: ChannelOptions = {
  ...KEEPALIVE,
  ...SIZES,
  "grpc.keepalive_permit_without_calls": 0,
  // Don't share the connection, so that closing the channel closes it.
  "grpc.use_local_subchannel_pool": 1,
  // Each channel is used for one connection attempt, and then closed. These delays keep gRPC from making its own
  // retries in the meantime.
  "grpc.initial_reconnect_backoff_ms": 1_000,
  "grpc.max_reconnect_backoff_ms": 2_000,
  // gRPC must never resend a frame, and a write must only complete once it is written.
  "grpc.enable_retries": 0,
  "grpc.per_rpc_retry_buffer_size": 0,
  "grpc.service_config_disable_resolution": 1,
  // Peers are reached directly, whatever http_proxy says.
  "grpc.enable_http_proxy": 0,
  "grpc-node.flow_control_window": 8 * 1024 * 1024,
};

/** A smaller HTTP/2 window for snapshots. It limits how much data the receiver buffers before it has processed it. */
export const FETCH_OPTIONS: ChannelOptions = { ...DIALLER_OPTIONS, "grpc-node.flow_control_window": 2 * 1024 * 1024 };

const NODE_ID_KEY = "folio-node-id";
const NODE_ID_PATTERN = /^[1-9][0-9]{0,9}$/;
export const NODE_ID_MAX = 2 ** 31 - 1;

const STORE_ID_KEY = "folio-store-id";

/** The gRPC metadata with which a node tells the other end its id. */
export function identify(nodeId: NodeId): Metadata {
  const metadata = new Metadata();
  metadata.set(NODE_ID_KEY, String(nodeId));
  return metadata;
}

/** A node that opens a stream also names its store, which tells it from another process with its id. */
export function identifyWithStore(nodeId: NodeId, storeId: string): Metadata {
  const metadata = identify(nodeId);
  metadata.set(STORE_ID_KEY, storeId);
  return metadata;
}

/** The caller's store id. It is "" if the caller names none, which is no member's store. */
export function readStoreId(metadata: Metadata): string {
  return metadata.get(STORE_ID_KEY).join();
}

/** The other end's node id; undefined if it is missing or invalid. */
export function identityOf(metadata: Metadata): NodeId | undefined {
  const values = metadata.get(NODE_ID_KEY);
  const [value] = values;
  if (values.length !== 1 || typeof value !== "string" || !NODE_ID_PATTERN.test(value)) return undefined;
  const nodeId = Number(value);
  return nodeId <= NODE_ID_MAX ? nodeId : undefined;
}

/**
 * The details of the status that ends a stream when its peer opens another. Never reword it: nodes of other versions
 * compare it to notice that two processes share their id.
 */
export const STREAM_REPLACED = "replaced by a newer stream";
