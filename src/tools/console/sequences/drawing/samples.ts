// A separate bundle (scripts/console.mjs), because the code samples are large and only a sequence's page has them.
import csharp from "../../../../../docs/examples/Invoices.cs" with { type: "text" };
import java from "../../../../../docs/examples/Invoices.java" with { type: "text" };
import php from "../../../../../docs/examples/invoices.php" with { type: "text" };
import { adaptExample, buildSnippets, type Snippet, type Target } from "../../../api-calls/snippets.js";

export function buildSamples(target: Target): readonly Snippet[] {
  return [
    ...buildSnippets(target),
    { language: "PHP", text: adaptExample(php, target) },
    { language: "Java", text: adaptExample(java, target) },
    { language: "C#", text: adaptExample(csharp, target) },
  ];
}
