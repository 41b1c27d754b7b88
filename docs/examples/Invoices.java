// Numbers a committed invoice over REST. Needs Java 11 or later, and Gson.
// Usage: java -cp gson.jar Invoices.java INVOICE_UUID [YYYY-MM-DD]

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

public class Invoices {
    private static final List<String> NODES =
            List.of("http://127.0.0.1:8080", "http://127.0.0.1:8081", "http://127.0.0.1:8082");
    private static final String API_KEY = System.getenv().getOrDefault("FOLIO_API_KEY", "");
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
    private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** The node that answered last. The next call starts there. */
    private static volatile int preferredNode;

    public static void main(String[] args) throws IOException, InterruptedException {
        if (args.length < 1 || args.length > 2) {
            throw new IllegalArgumentException("expected: INVOICE_UUID [YYYY-MM-DD]");
        }
        JsonObject number = draw(args[0], args.length == 2 ? LocalDate.parse(args[1]) : null);
        // Write both into the invoice's row here. After a crash or an error, your timer repeats the draw.
        System.out.println(number.get("full_number").getAsString() + " " + number.get("dated").getAsString());
    }

    /** Returns the invoice's number and date, which a retry gets too. With a null date, Folio chooses it. */
    static JsonObject draw(String invoiceId, LocalDate date) throws IOException, InterruptedException {
        if (invoiceId.isBlank()) {
            throw new IllegalArgumentException("a retry needs the document's id");
        }
        var body = new JsonObject();
        body.addProperty("prefix", "INV");
        body.addProperty("document_ref", invoiceId);
        if (date != null) {
            body.addProperty("document_date", date.toString());
        }
        return post("next", body);
    }

    /** Tries the nodes in turn until one accepts or rejects the request. */
    private static JsonObject post(String path, JsonObject body) throws IOException, InterruptedException {
        Instant deadline = Instant.now().plus(CALL_TIMEOUT);
        for (int node = preferredNode; ; node = (node + 1) % NODES.size()) {
            var request = HttpRequest.newBuilder(URI.create(NODES.get(node) + "/api/v1/" + path))
                    .header("Content-Type", "application/json")
                    .header("X-API-Key", API_KEY)
                    .POST(HttpRequest.BodyPublishers.ofString(body.toString()))
                    .build();
            var pending = HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString());
            String failure;
            try {
                // Unlike the request's own timeout, this one also covers the response's body.
                var response = pending.get(ATTEMPT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
                int status = response.statusCode();
                if (status == 200) {
                    preferredNode = node;
                    return JsonParser.parseString(response.body()).getAsJsonObject();
                }
                failure = status + " " + response.body();
                if (status < 500 && status != 429) {
                    throw new IOException("Folio rejected the request: " + failure);
                }
            } catch (ExecutionException | TimeoutException e) {
                pending.cancel(true);
                failure = e.toString();
            }
            if (Instant.now().isAfter(deadline)) {
                throw new IOException("the outcome is unknown, so repeat this call later: " + failure);
            }
            Thread.sleep(500);
        }
    }
}
