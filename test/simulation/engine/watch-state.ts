import type { Outcome } from "../../../src/generated/folio/inventory/v1/inventory.js";
import type { Applied, CommandContext } from "../../../src/raft/state-machine/state-machine.js";
import { hasValidChecksum } from "../../../src/raft/storage/row-checksum.js";
import type { StateBuilder, StateStore } from "../../../src/raft/storage/state-store.js";
import type { SequenceMachine } from "../../../src/sequence/machine/sequence-machine.js";
import type { CommandResult } from "../../../src/sequence/result.js";
import { decodeCommand, type InventoryMachine } from "../../../src/shop/domain/inventory/machine/inventory-machine.js";
import { HEADER_KEY } from "../checkers/state-rows.js";
import type { World, WorldNode } from "./world.js";

/** Wraps the real state store and machine with checks. */

export function watchState(world: World, node: WorldNode, state: StateStore): void {
  const put = state.put.bind(state);
  state.put = (key, value) => {
    if (key === HEADER_KEY && node.integrity !== "faulty") world.stateRows.header(node, value);
    put(key, value);
  };
  const scan = state.scan.bind(state);
  state.scan = (range, done) => {
    scan(range, (failure, rows) => {
      done(failure, rows);
      // The caller awaits a promise, whose continuation belongs to this step.
      world.awaited(Promise.resolve());
    });
  };
  watchFlushes(world, node, state);
  watchInstalls(world, node, state);
}

function watchFlushes(world: World, node: WorldNode, state: StateStore): void {
  const flush = state.flush.bind(state);
  state.flush = (done) => {
    const index = node.appliedIndex;
    if (index > node.durable.lastIndex) {
      world.report(
        "apply within the durable log",
        `${node.name} flushed entry ${index}, but its log is only durable up to ${node.durable.lastIndex}`,
      );
    }
    flush((failure) => {
      if (failure === undefined) node.flushedIndex = index;
      done(failure);
    });
  };
  const openView = state.openView.bind(state);
  state.openView = (range) => {
    // A view of all rows is a snapshot. Partial views are digests, which the product compares itself.
    if (range === undefined) watchSnapshot(world, node);
    return openView(range);
  };
}

function watchSnapshot(world: World, node: WorldNode): void {
  if (node.integrity === "faulty") {
    world.divergence.answered(node, node.flushedIndex);
    // Retire the faulty node before the snapshot arrives. It would copy the corruption to a second node, and two faulty
    // nodes could be a majority. The checkers assume that there is only one.
    world.later(0, () => node.retire());
    return;
  }
  const rows = node.stateRows;
  // Check the checksums, not `integrity`: a damaged row may have been overwritten with a correct one since.
  if (rows.every(([key, row]) => hasValidChecksum(key, row))) world.stateRows.flush(node.id, rows);
}

/**
 * Wraps the steps of installing a snapshot with checks, and reports each step so that a fault can crash the node there.
 */
function watchInstalls(world: World, node: WorldNode, state: StateStore): void {
  const build = state.build.bind(state);
  state.build = (generation, done) => {
    node.reaches("building");
    build(generation, (failure, builder) => {
      if (builder !== undefined) watchBuilder(node, builder);
      done(failure, builder);
    });
  };
  const adopt = state.adopt.bind(state);
  state.adopt = (builder) => {
    if (node.durable.stateGeneration !== builder.generation) {
      const text = `${node.name} adopted state generation ${builder.generation}, but its log names generation ${node.durable.stateGeneration}`;
      world.report("log before state", text);
    }
    adopt(builder);
    if (node.integrity === "faulty") node.integrity = "sound";
    node.flushedIndex = world.stateRows.installed(node.id, node.stateRows);
    node.reaches("adopted");
  };
}

function watchBuilder(node: WorldNode, builder: StateBuilder): void {
  const add = builder.add.bind(builder);
  builder.add = (rows, done) => {
    node.reaches("filling");
    add(rows, done);
  };
  const finish = builder.finish.bind(builder);
  builder.finish = (done) => {
    node.reaches("finishing");
    finish((failure) => {
      if (failure === undefined) node.reaches("built");
      done(failure);
    });
  };
}

export function watchStock(world: World, node: WorldNode, machine: InventoryMachine): void {
  const look = (payload: Uint8Array, context: CommandContext, applied: Applied): Applied => {
    if (node.integrity === "faulty") return applied;
    world.joint.applied(node.id, decodeCommand(payload), context, applied.result as readonly Outcome[]);
    return applied;
  };
  // `apply` calls `applying`, so this wraps both.
  const applying = machine.applying.bind(machine);
  machine.applying = function* (payload, context) {
    return look(payload, context, yield* applying(payload, context));
  };
  const abort = machine.abort.bind(machine);
  machine.abort = (payload, context, why) => look(payload, context, abort(payload, context, why));
}

export function watchMachine(world: World, node: WorldNode, machine: SequenceMachine): void {
  const apply = machine.apply.bind(machine);
  machine.apply = (payload, context) => {
    const applied = apply(payload, context);
    if (node.integrity !== "faulty") {
      world.effects.applied(node.id, payload, context, applied.result, applied.record);
      return applied;
    }
    const { divergence } = world;
    if (divergence.doomed === "next") divergence.doomed = context;
    const { index, ordinal } = divergence.doomed ?? {};
    if (index === context.index && ordinal === context.ordinal)
      throw new TypeError("an injected fault on this node only");
    divergence.applied(context, applied.record);
    return applied;
  };
  machine.onFailure = ({ index }, error) => {
    if (node.integrity === "faulty") {
      world.divergence.threw(node, index);
      return;
    }
    world.report("rules don't throw", `entry ${index}: ${error.stack}`);
  };
  const outcomeOf = machine.outcomeOf.bind(machine);
  machine.outcomeOf = (payload, record, context) => {
    const result = outcomeOf(payload, record, context);
    world.effects.recalled(node.id, context, result as CommandResult);
    return result;
  };
}
