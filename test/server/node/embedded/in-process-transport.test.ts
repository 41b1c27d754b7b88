import { getEventListeners } from "node:events";
import t from "tap";
import { ExportRecordsRequest } from "../../../../src/generated/sequentialid/sequential_id.js";
import { InProcessTransport } from "../../../../src/server/node/embedded/in-process-transport.js";

const REQUEST = ExportRecordsRequest.fromPartial({ prefix: "INV" });

/** A transport whose first streams fail, one with each of these codes. Later streams deliver a page. */
function failingFirst(codes: string[]): InProcessTransport {
  return new InProcessTransport({
    run: () => Promise.reject(new Error("only streams are expected")),
    async *stream() {
      const code = codes.shift();
      if (code !== undefined) await Promise.reject({ code, message: "not now", field: "" });
      yield "a page";
    },
    close: () => undefined,
  });
}

t.test("an in-process stream is retried while the cluster has no leader", async (t) => {
  const { signal } = new AbortController();
  const stream = await failingFirst(["NOT_EXECUTED", "NOT_EXECUTED"]).open("exportRecords", REQUEST, { signal });
  const pages: unknown[] = [];
  for await (const page of stream.responses()) pages.push(page);
  t.same(pages, ["a page"]);
  stream.close();
  t.same(getEventListeners(signal, "abort"), []);
});

t.test("a rejected stream leaves no listener on the caller's abort signal", async (t) => {
  const { signal } = new AbortController();
  await t.rejects(failingFirst(["NOT_FOUND"]).open("exportRecords", REQUEST, { signal }), { code: "NOT_FOUND" });
  t.same(getEventListeners(signal, "abort"), []);
});
