import t from "tap";
import { withActivity } from "../../../../src/tools/cli/output/activity.js";
import { until } from "../../../cluster/harness/wait.js";

t.test("a terminal shows long work with its count, and loses the line when the work ends", async (t) => {
  const written: string[] = [];
  const terminal = { isTTY: true, write: (text: string) => written.push(text) };
  t.intercept(process, "stderr", { value: terminal });
  await withActivity("Exporting INV", async (show) => {
    show("12 kB");
    await until(() => written.length > 0);
  });
  t.match(written[0], /Exporting INV: \d+ s, 12 kB$/);
  t.equal(written.at(-1), "\r\u001b[K");
});
