// If a test calls `t.testdir` before its first `t.teardown`, tap deletes the folder before the teardowns run. A node that
// is still running can then fail the deletion with a write. So every `t.test` starts with an empty teardown.
import { TestBase } from "tap";

const { main } = TestBase.prototype;
TestBase.prototype.main = function (this: TestBase, ...parameters: Parameters<typeof main>): void {
  this.t.teardown(() => undefined);
  main.apply(this, parameters);
};
