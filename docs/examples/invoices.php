<?php

// Numbers a committed invoice over REST. Needs PHP 7.4 or later, with the curl extension.
// Usage: php invoices.php INVOICE_UUID [YYYY-MM-DD]

declare(strict_types=1);

const NODES = ["http://127.0.0.1:8080", "http://127.0.0.1:8081", "http://127.0.0.1:8082"];
const ATTEMPT_TIMEOUT_SECONDS = 5;
const CALL_TIMEOUT_SECONDS = 30;

/** Returns the invoice's number and date, which a retry gets too. With a null date, Folio chooses it. */
function draw(string $invoiceId, ?DateTimeInterface $date): array
{
    if (trim($invoiceId) === "") {
        throw new InvalidArgumentException("a retry needs the document's id");
    }
    $body = [
        "prefix" => "INV",
        "document_ref" => $invoiceId,
    ];
    if ($date !== null) {
        $body["document_date"] = $date->format("Y-m-d");
    }
    return post("next", $body);
}

/** Tries the nodes in turn until one accepts or rejects the request. */
function post(string $path, array $body): array
{
    // A file remembers the node that answered last, because a variable would end with the web request.
    $nodeFile = sys_get_temp_dir() . "/folio-node";
    $preferredNode = abs((int) @file_get_contents($nodeFile)) % count(NODES);
    $deadline = time() + CALL_TIMEOUT_SECONDS;
    for ($node = $preferredNode; ; $node = ($node + 1) % count(NODES)) {
        $request = curl_init(NODES[$node] . "/api/v1/" . $path);
        curl_setopt_array($request, [
            CURLOPT_HTTPHEADER => ["Content-Type: application/json", "X-API-Key: " . getenv("FOLIO_API_KEY")],
            CURLOPT_POSTFIELDS => json_encode($body, JSON_THROW_ON_ERROR),
            CURLOPT_RETURNTRANSFER => true,
            CURLOPT_TIMEOUT => ATTEMPT_TIMEOUT_SECONDS,
        ]);
        $text = curl_exec($request);
        $status = curl_getinfo($request, CURLINFO_RESPONSE_CODE);
        if ($text === false) {
            $failure = curl_error($request);
        } elseif ($status === 200) {
            if ($node !== $preferredNode) {
                @file_put_contents($nodeFile, (string) $node);
            }
            return json_decode($text, true, 512, JSON_THROW_ON_ERROR);
        } elseif ($status >= 500 || $status === 429) {
            $failure = "$status $text";
        } else {
            throw new RuntimeException("Folio rejected the request: $status $text");
        }
        if (time() > $deadline) {
            throw new RuntimeException("the outcome is unknown, so repeat this call later: $failure");
        }
        usleep(500_000);
    }
}

$date = isset($argv[2]) ? DateTimeImmutable::createFromFormat("Y-m-d", $argv[2]) : null;
// PHP would turn 30 February into a day in March.
$isValidDate = $date === null || ($date !== false && $date->format("Y-m-d") === $argv[2]);
if (!$isValidDate || $argc < 2 || $argc > 3) {
    throw new InvalidArgumentException("expected: INVOICE_UUID [YYYY-MM-DD]");
}
$number = draw($argv[1], $date);
// Write both into the invoice's row here. After a crash or an error, your timer repeats the draw.
echo $number["full_number"], " ", $number["dated"], "\n";
