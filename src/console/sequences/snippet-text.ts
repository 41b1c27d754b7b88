/** The call that draws a number, as programs make it. */

interface Call {
  /** Where the API is, such as http://localhost:8080/. */
  readonly base: string;
  readonly prefix: string;
  /** site, partition or document_type where the sequence counts by it; global elsewhere. */
  readonly scope: string;
}

export interface Snippet {
  readonly language: string;
  readonly text: string;
}

const DOCUMENT = "invoice-4711";

export function snippetsOf({ base, prefix, scope }: Call): readonly Snippet[] {
  const url = new URL("api/v1/next", base).href;
  const place = scope === "global" ? {} : { [scope]: "Berlin" };
  const body = JSON.stringify({ prefix, document_ref: DOCUMENT, ...place });
  return [
    { language: "curl", text: curl(url, body) },
    { language: "TypeScript", text: typescript(url, body) },
    { language: "Python", text: python(url, body) },
    { language: "Go", text: go(url, body) },
    { language: "PHP", text: php(url, body) },
    { language: "Java", text: java(url, body) },
  ];
}

// Prefixes have no quotes or backslashes, and a body in JSON is a text in double quotes that all these languages read alike.
const quoted = (text: string): string => JSON.stringify(text);

function curl(url: string, body: string): string {
  return `curl -X POST ${url} \\
  -H 'Content-Type: application/json' \\
  -H "X-API-Key: $FOLIO_API_KEY" \\
  -d '${body}'`;
}

function typescript(url: string, body: string): string {
  return `const response = await fetch(${quoted(url)}, {
  method: "POST",
  headers: { "content-type": "application/json", "x-api-key": process.env.FOLIO_API_KEY ?? "" },
  body: JSON.stringify(${body}),
});
if (!response.ok) throw new Error(await response.text());
const { full_number } = await response.json();`;
}

function python(url: string, body: string): string {
  return `import json, os, urllib.request

request = urllib.request.Request(
    ${quoted(url)},
    data=json.dumps(${body}).encode(),
    headers={"Content-Type": "application/json", "X-API-Key": os.environ.get("FOLIO_API_KEY", "")},
)
with urllib.request.urlopen(request) as response:
    full_number = json.load(response)["full_number"]`;
}

function go(url: string, body: string): string {
  return `request, err := http.NewRequest("POST", ${quoted(url)}, strings.NewReader(\`${body}\`))
if err != nil {
	return err
}
request.Header.Set("Content-Type", "application/json")
request.Header.Set("X-API-Key", os.Getenv("FOLIO_API_KEY"))
response, err := http.DefaultClient.Do(request)
if err != nil {
	return err
}
defer response.Body.Close()
if response.StatusCode != http.StatusOK {
	return fmt.Errorf("no number: %s", response.Status)
}
var drawn struct {
	FullNumber string \`json:"full_number"\`
}
err = json.NewDecoder(response.Body).Decode(&drawn)`;
}

function php(url: string, body: string): string {
  return `$request = curl_init('${url}');
curl_setopt_array($request, [
    CURLOPT_POSTFIELDS => '${body}',
    CURLOPT_HTTPHEADER => ['Content-Type: application/json', 'X-API-Key: ' . getenv('FOLIO_API_KEY')],
    CURLOPT_RETURNTRANSFER => true,
    CURLOPT_FAILONERROR => true,
]);
$answer = curl_exec($request);
if ($answer === false) throw new RuntimeException(curl_error($request));
$fullNumber = json_decode($answer)->full_number;`;
}

function java(url: string, body: string): string {
  return `var request = HttpRequest.newBuilder(URI.create(${quoted(url)}))
    .header("Content-Type", "application/json")
    .header("X-API-Key", System.getenv().getOrDefault("FOLIO_API_KEY", ""))
    .POST(HttpRequest.BodyPublishers.ofString(${quoted(body)}))
    .build();
var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
if (response.statusCode() != 200) throw new IOException(response.body());
// {"full_number":"…", …}: read it with your JSON library
String answer = response.body();`;
}
