import t from "tap";
import { seeded } from "../../bench/chaos/faults.js";
import { parseChaosOptions } from "../../bench/chaos/options.js";
import { UsageError } from "../../bench/options.js";

t.test("what does not make sense is refused in a sentence", (t) => {
  t.throws(() => parseChaosOptions(["--nodes", "4"]), new UsageError('--nodes takes 3 or 5, not "4"'));
  t.throws(
    () => parseChaosOptions(["--faults", "kill,fire"]),
    /--faults takes kill, stop, term, kill-all, cut, hold, one-way, slow, not "fire"/,
  );
  t.throws(() => parseChaosOptions(["--seconds", "0"]), UsageError);
  t.equal(parseChaosOptions(["--help"]), undefined);
  t.match(parseChaosOptions(["--seed", "9"]), { seed: 9, nodes: 3, seconds: 30, clients: 24, orders: 0 });
  t.end();
});

t.test("a seed decides the faults", (t) => {
  const one = seeded(5);
  const other = seeded(5);
  const numbers = Array.from({ length: 100 }, one);
  t.same(numbers, Array.from({ length: 100 }, other));
  t.ok(numbers.every((number) => number >= 0 && number < 1));
  t.end();
});
