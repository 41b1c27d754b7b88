// A separate bundle (scripts/console.mjs), because the code samples are large and folded away.
import { buildSnippets } from "../../admin/snippets.js";

export const buildSamples = buildSnippets;
