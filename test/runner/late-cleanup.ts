// tap runs a test's teardowns and deletes its `t.testdir` in the order in which the test first used them. So it would
// delete the folder of a node that is still running, and fail if the node writes meanwhile. With an empty teardown at the
// start of every test, the folder always goes last.
import { TestBase } from "tap";

const { main } = TestBase.prototype;
TestBase.prototype.main = function (this: TestBase, ...parameters: Parameters<typeof main>): void {
  this.t.teardown(() => undefined);
  main.apply(this, parameters);
};
