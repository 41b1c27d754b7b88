// Numbers a committed invoice over gRPC. Needs Java 11 or later, grpc-java, Gson, and stubs generated from
// proto/sequentialid/sequential_id.proto. Put service-config.json on the class path.
// Usage: java Invoices INVOICE_UUID [YYYY-MM-DD]

import com.google.gson.Gson;
import com.google.gson.reflect.TypeToken;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import sequentialid.SequentialIDServiceGrpc;
import sequentialid.SequentialIDServiceGrpc.SequentialIDServiceBlockingStub;
import sequentialid.SequentialId.GetNextRequest;
import sequentialid.SequentialId.GetNextResponse;

public class Invoices {
    private static final String TARGET = "nodes:///127.0.0.1:9090,127.0.0.1:9091,127.0.0.1:9092";
    private static final String API_KEY = System.getenv().getOrDefault("FOLIO_API_KEY", "");
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
    private static final Set<Code> RETRYABLE =
            Set.of(Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.RESOURCE_EXHAUSTED, Code.INTERNAL, Code.UNKNOWN);

    /** Without a limit, an overloaded node would spend all its time on calls whose callers have given up. */
    private static final Semaphore IN_FLIGHT = new Semaphore(256, true);

    /** Keep this private. It hedges GetNext, so a draw without document_ref could use up several numbers. */
    private static final SequentialIDServiceBlockingStub FOLIO = connect();

    public static void main(String[] args) throws InterruptedException {
        if (args.length < 1 || args.length > 2) {
            throw new IllegalArgumentException("expected: INVOICE_UUID [YYYY-MM-DD]");
        }
        GetNextResponse number = draw(args[0], args.length == 2 ? LocalDate.parse(args[1]) : null);
        // Write both into the invoice's row here. After a crash or an error, your timer repeats the draw.
        System.out.println(number.getFullNumber() + " " + number.getDated());
    }

    /** Returns the invoice's number and date, which a retry gets too. With a null date, Folio chooses it. */
    static GetNextResponse draw(String invoiceId, LocalDate date) throws InterruptedException {
        if (invoiceId.isBlank()) {
            throw new IllegalArgumentException("a retry needs the document's id");
        }
        var request = GetNextRequest.newBuilder()
                .setPrefix("INV")
                .setDocumentRef(invoiceId)
                .setDocumentDate(date == null ? "" : date.toString())
                .build();
        return retry("GetNext", () -> FOLIO.getNext(request));
    }

    /** A retryPolicy can't replace this loop: its attempts share one timeout, which a frozen node uses up. */
    private static <T> T retry(String method, Supplier<T> call) throws InterruptedException {
        Instant deadline = Instant.now().plus(CALL_TIMEOUT);
        while (true) {
            try {
                return withinLimit(call);
            } catch (StatusRuntimeException e) {
                if (!RETRYABLE.contains(e.getStatus().getCode()) || Instant.now().isAfter(deadline)) {
                    throw e;
                }
                System.err.println("retrying " + method + " after " + e.getMessage());
            }
            Thread.sleep(500);
        }
    }

    /** Waits here instead of in the channel, so that an attempt's timeout only starts when it can be sent. */
    private static <T> T withinLimit(Supplier<T> call) throws InterruptedException {
        if (!IN_FLIGHT.tryAcquire(1, TimeUnit.SECONDS)) {
            throw Status.RESOURCE_EXHAUSTED.withDescription("too many calls are in flight").asRuntimeException();
        }
        try {
            return call.get();
        } finally {
            IN_FLIGHT.release();
        }
    }

    /** Opens the one channel that the whole program shares. */
    private static SequentialIDServiceBlockingStub connect() {
        NameResolverRegistry.getDefaultRegistry().register(new NodeList());
        var headers = new Metadata();
        headers.put(Metadata.Key.of("x-api-key", Metadata.ASCII_STRING_MARSHALLER), API_KEY);
        var channel = ManagedChannelBuilder.forTarget(TARGET)
                // Remove this line if your nodes use TLS.
                .usePlaintext()
                .defaultServiceConfig(readServiceConfig())
                .enableRetry()
                // An unanswered ping takes a frozen node out of the rotation.
                .keepAliveTime(10, TimeUnit.SECONDS)
                .keepAliveTimeout(5, TimeUnit.SECONDS)
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
        return SequentialIDServiceGrpc.newBlockingStub(channel);
    }

    private static Map<String, Object> readServiceConfig() {
        try (var file = Invoices.class.getResourceAsStream("/service-config.json")) {
            var reader = new InputStreamReader(file, StandardCharsets.UTF_8);
            return new Gson().fromJson(reader, new TypeToken<Map<String, Object>>() {}.getType());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
