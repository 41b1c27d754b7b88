// Numbers a committed invoice over REST. Needs .NET 8 or later. Use it as Program.cs of a new console project.
// Usage: dotnet run -- INVOICE_UUID [YYYY-MM-DD]

using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;

public record DrawnNumber(string FullNumber, string Dated);

public static class Invoices
{
    private static readonly string[] Nodes = ["http://127.0.0.1:8080", "http://127.0.0.1:8081", "http://127.0.0.1:8082"];
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    private static readonly HttpClient Http = new()
    {
        Timeout = AttemptTimeout,
        DefaultRequestHeaders = { { "X-API-Key", Environment.GetEnvironmentVariable("FOLIO_API_KEY") ?? "" } },
    };

    // The node that answered last. The next call starts there.
    private static volatile int preferredNode;

    public static async Task Main(string[] args)
    {
        if (args.Length is < 1 or > 2)
        {
            throw new ArgumentException("expected: INVOICE_UUID [YYYY-MM-DD]");
        }
        DateOnly? date = args.Length == 2 ? DateOnly.ParseExact(args[1], "yyyy-MM-dd", CultureInfo.InvariantCulture) : null;
        var number = await DrawAsync(args[0], date);
        // Write both into the invoice's row here. After a crash or an error, your timer repeats the draw.
        Console.WriteLine($"{number.FullNumber} {number.Dated}");
    }

    // Returns the invoice's number and date, which a retry gets too. With a null date, Folio chooses it.
    public static async Task<DrawnNumber> DrawAsync(string invoiceId, DateOnly? date)
    {
        if (string.IsNullOrWhiteSpace(invoiceId))
        {
            throw new ArgumentException("a retry needs the document's id");
        }
        var body = new Dictionary<string, object>
        {
            ["prefix"] = "INV",
            ["document_ref"] = invoiceId,
        };
        if (date.HasValue)
        {
            body["document_date"] = date.Value;
        }
        return JsonSerializer.Deserialize<DrawnNumber>(await PostAsync("next", body), Json)!;
    }

    // Tries the nodes in turn until one accepts or rejects the request.
    private static async Task<string> PostAsync(string path, object body)
    {
        var deadline = DateTime.UtcNow + CallTimeout;
        for (var node = preferredNode; ; node = (node + 1) % Nodes.Length)
        {
            string failure;
            try
            {
                using var response = await Http.PostAsJsonAsync($"{Nodes[node]}/api/v1/{path}", body, Json);
                var text = await response.Content.ReadAsStringAsync();
                var status = (int)response.StatusCode;
                if (status == 200)
                {
                    preferredNode = node;
                    return text;
                }
                failure = $"{status} {text}";
                if (status < 500 && status != 429)
                {
                    throw new InvalidOperationException($"Folio rejected the request: {failure}");
                }
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                failure = e.Message;
            }
            if (DateTime.UtcNow > deadline)
            {
                throw new TimeoutException($"the outcome is unknown, so repeat this call later: {failure}");
            }
            await Task.Delay(500);
        }
    }
}
