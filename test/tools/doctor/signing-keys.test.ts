import t from "tap";
import type { NodeReport } from "../../../src/tools/doctor/node-report.js";
import { signingKeyNotes } from "../../../src/tools/doctor/signing-keys.js";

const configured = (key: string | null) => ({ is_configured: true, public_key: key });
const own = (key: string | null) => ({ is_configured: false, public_key: key });

function notesFor(...keys: readonly (object | undefined)[]) {
  const reports = keys.map((key, at) => ({ cluster: { node_id: at + 1, signing_key: key } }));
  return signingKeyNotes(reports as unknown as NodeReport[]);
}

t.test("doctor notes different signing keys only if a node has SIGNING_KEY_FILE", async (t) => {
  t.match(notesFor(configured("a"), configured("b")), [/node 1: the key ending in a; node 2: the key ending in b/]);
  t.match(notesFor(configured("a"), own("b"), own(null)), [/nodes 2, 3: SIGNING_KEY_FILE isn't set/]);
  t.same(notesFor(own("a"), own("b"), own(null)), [], "each node has its own key by default");
  t.same(notesFor(configured("a"), own("a")), [], "one node's own key was given to the others");
  t.same(notesFor(configured("a"), undefined), [], "a node that doesn't report its key is left out");
  t.same(notesFor(configured("a"), configured(null)), [], "an unusable file is already a finding");
});
