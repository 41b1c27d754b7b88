/**
 * Example programs that draw a number, in several languages. TypeScript and Python use Folio's clients. The others
 * implement the retry loop from docs/any-language.md. test/clients/any-language.ts runs them all. The console
 * takes its Java, C# and PHP programs from docs/examples.
 */

export interface Target {
  /** Where the nodes' APIs are, such as http://localhost:8080/. */
  readonly bases: readonly string[];
  /** The nodes' gRPC addresses, as host:port. */
  readonly grpcAddresses: readonly string[];
  readonly prefix: string;
  /** site, partition or document_type if the sequence counts by it; otherwise global. */
  readonly scope: string;
  /** The sample document's date, as YYYY-MM-DD. */
  readonly date: string;
}

export interface Snippet {
  readonly language: string;
  readonly text: string;
}

export const DOCUMENT = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
const WHY = "The invoice's UUID and date. An auto-increment key can recur after a database restore.";

export function buildSnippets({ bases, grpcAddresses, prefix, scope, date }: Target): readonly Snippet[] {
  const urls = bases.map((base) => new URL("api/v1/next", base).href);
  const usesTls = urls[0]?.startsWith("https:") === true;
  const fields = sequenceFields(prefix, scope);
  const nodes = urls.map(quote).join(", ");
  const members = fields.map(([name, value]) => `${quote(name)}: ${quote(value)}`).join(", ");
  return [
    { language: "curl", text: curl(urls[0] ?? "", members, date) },
    { language: "TypeScript", text: typescript(bases, prefix, scope, date) },
    // The Python client needs the gRPC addresses. Nodes don't reveal those to a tenant's key, so fall back to REST.
    {
      language: "Python",
      text:
        grpcAddresses.length > 0
          ? python(grpcAddresses, prefix, scope, date, usesTls)
          : pythonOverRest(nodes, members, date),
    },
    { language: "Go", text: go(nodes, members, date) },
  ];
}

const EXAMPLE_NODES = '"http://127.0.0.1:8080", "http://127.0.0.1:8081", "http://127.0.0.1:8082"';

/** Points one of the REST programs in docs/examples at the given nodes and sequence. */
export function adaptExample(
  source: string,
  { bases, prefix, scope }: Pick<Target, "bases" | "prefix" | "scope">,
): string {
  // PHP would read a dollar sign as the start of a variable.
  const nodes = quoteBases(bases).replaceAll("$", "%24");
  // The line that sets the prefix shows how this language sets a field.
  return source.replace(EXAMPLE_NODES, nodes).replace(/^(.*)"prefix"(.*)"INV"(.*)$/m, (_, start, middle, end) =>
    sequenceFields(prefix, scope)
      .map(([name, value]) => `${start}${quote(name)}${middle}${quote(value)}${end}`)
      .join("\n"),
  );
}

function sequenceFields(prefix: string, scope: string): readonly (readonly [string, string])[] {
  return Object.entries({ prefix, ...(scope === "global" ? {} : { [scope]: "Berlin" }) });
}

function quoteBases(bases: readonly string[]): string {
  return bases.map((base) => quote(base.replace(/\/$/, ""))).join(", ");
}

/** Writes a string literal. For ASCII text, JSON's syntax is valid in all these languages. */
function quote(text: string): string {
  return JSON.stringify(text);
}

function curl(url: string, members: string, date: string): string {
  return `curl '${url.replaceAll("'", "%27")}' --max-time 5 --retry 5 --retry-connrefused --fail-with-body \\
  -H 'Content-Type: application/json' \\
  -H "X-API-Key: $FOLIO_API_KEY" \\
  -d '{${members}, "document_ref": "${DOCUMENT}", "document_date": "${date}"}'`;
}

function typescript(bases: readonly string[], prefix: string, scope: string, date: string): string {
  const addresses = quoteBases(bases);
  const scopeArgument = scope === "global" ? "" : `, ${scope.replace("_t", "T")}: "Berlin"`;
  return `// npm install folio-numbers
import { FolioClient } from "folio-numbers/fetch";

const folio = new FolioClient({ addresses: [${addresses}], apiKey: process.env.FOLIO_API_KEY });
// ${WHY}
const { fullNumber } = await folio.next(${quote(prefix)}, { documentRef: "${DOCUMENT}", documentDate: "${date}"${scopeArgument} });
console.log(fullNumber);
folio.close();`;
}

function python(addresses: readonly string[], prefix: string, scope: string, date: string, usesTls: boolean): string {
  const scopeArgument = scope === "global" ? "" : `, ${scope}="Berlin"`;
  return `# In a virtual environment: pip install /path/to/folio/clients/python
import os
from folio_numbers import FolioClient

with FolioClient([${addresses.map(quote).join(", ")}], api_key=os.environ.get("FOLIO_API_KEY")${usesTls ? ", tls=True" : ""}) as folio:
    # ${WHY}
    print(folio.next(${quote(prefix)}, document_ref="${DOCUMENT}", document_date="${date}"${scopeArgument}).full_number)`;
}

function pythonOverRest(nodes: string, members: string, date: string): string {
  return `import http.client, itertools, json, os, time, urllib.error, urllib.request

NODES = [${nodes}]

def draw(document_id, date):
    if not document_id.strip():
        raise ValueError("a retry needs the document's id")
    body = json.dumps({${members}, "document_ref": document_id, "document_date": date}).encode()
    headers = {"Content-Type": "application/json", "X-API-Key": os.environ.get("FOLIO_API_KEY", "")}
    end = time.monotonic() + 30
    for node in itertools.cycle(list(NODES)):
        try:
            with urllib.request.urlopen(urllib.request.Request(node, body, headers), timeout=5) as response:
                number = json.load(response)["full_number"]
            NODES.sort(key=lambda other: other != node)  # The next draw starts with the node that answered.
            return number
        except urllib.error.HTTPError as error:
            if (error.code < 500 and error.code != 429) or time.monotonic() > end:
                raise RuntimeError(error.read().decode()) from error
        except (OSError, http.client.HTTPException):
            if time.monotonic() > end:
                raise
        time.sleep(0.5)

# ${WHY}
print(draw("${DOCUMENT}", "${date}"))`;
}

function go(nodes: string, members: string, date: string): string {
  return `package main

import ("bytes"; "encoding/json"; "errors"; "fmt"; "io"; "log"; "net/http"; "os"; "strings"; "sync/atomic"; "time")

var nodes = []string{${nodes}}
var client = http.Client{Timeout: 5 * time.Second}
var answered atomic.Int32 // The node that answered last.

func draw(documentID, date string) (string, error) {
	if strings.TrimSpace(documentID) == "" { return "", errors.New("a retry needs the document's id") }
	body, _ := json.Marshal(map[string]string{${members}, "document_ref": documentID, "document_date": date})
	for node, end := int(answered.Load()), time.Now().Add(30*time.Second); ; node = (node + 1) % len(nodes) {
		request, err := http.NewRequest("POST", nodes[node], bytes.NewReader(body))
		if err != nil { return "", err }
		request.Header = http.Header{"Content-Type": {"application/json"}, "X-Api-Key": {os.Getenv("FOLIO_API_KEY")}}
		response, err := client.Do(request)
		if err == nil {
			text, _ := io.ReadAll(response.Body)
			response.Body.Close()
			var drawn struct{ FullNumber string \`json:"full_number"\` }
			if response.StatusCode == 200 && json.Unmarshal(text, &drawn) == nil { answered.Store(int32(node)); return drawn.FullNumber, nil }
			err = fmt.Errorf("%s: %s", response.Status, text)
			if status := response.StatusCode; status > 200 && status < 500 && status != 429 { return "", err }
		}
		if time.Now().After(end) { return "", err }
		time.Sleep(500 * time.Millisecond)
	}
}

func main() {
	// ${WHY}
	number, err := draw("${DOCUMENT}", "${date}")
	if err != nil { log.Fatal(err) }
	fmt.Println(number)
}`;
}
