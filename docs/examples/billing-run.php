<?php

// Numbers the invoices of a billing run over REST. Needs PHP 7.4 or later, with the curl extension.
// Usage: php billing-run.php < invoices.csv, where each line is INVOICE_UUID,YYYY-MM-DD

declare(strict_types=1);

const NODES = ["http://127.0.0.1:8080", "http://127.0.0.1:8081", "http://127.0.0.1:8082"];
const ATTEMPT_TIMEOUT_SECONDS = 15;
const CALL_TIMEOUT_SECONDS = 60;
const LIST_LENGTH = 1000;

/** After an error or a crash, run it again with the same invoices, except those that were cancelled since. */
function billingRun(array $invoices, callable $save): void
{
    usort($invoices, fn ($one, $other) => $one["date"] <=> $other["date"]);
    foreach (array_chunk($invoices, LIST_LENGTH) as $list) {
        $documents = array_map(fn ($one) => ["document_ref" => $one["id"], "document_date" => $one["date"]], $list);
        $results = post("documents", ["prefix" => "INV", "documents" => $documents])["results"];
        foreach ($results as $index => $result) {
            if (isset($result["document_date"])) {
                throw new RuntimeException("$result[full_number] was drawn for another date: $result[document_date]");
            }
            $save($list[$index], $result["full_number"]);
        }
    }
}

/** Tries the nodes in turn until one accepts or rejects the request. The call above is safe to repeat. */
function post(string $path, array $body): array
{
    static $node = 0;
    $deadline = time() + CALL_TIMEOUT_SECONDS;
    while (true) {
        $request = curl_init(NODES[$node] . "/api/v1/" . $path);
        curl_setopt_array($request, [
            CURLOPT_HTTPHEADER => ["Content-Type: application/json", "X-API-Key: " . getenv("FOLIO_API_KEY")],
            CURLOPT_POSTFIELDS => json_encode($body, JSON_THROW_ON_ERROR),
            CURLOPT_RETURNTRANSFER => true,
            CURLOPT_TIMEOUT => ATTEMPT_TIMEOUT_SECONDS,
        ]);
        $text = curl_exec($request);
        $status = curl_getinfo($request, CURLINFO_RESPONSE_CODE);
        if ($text !== false && $status === 200) {
            return json_decode($text, true, 512, JSON_THROW_ON_ERROR);
        }
        if ($text !== false && $status < 500 && $status !== 429) {
            throw new RuntimeException("Folio rejected the request: $status $text");
        }
        if (time() > $deadline) {
            throw new RuntimeException("the outcome is unknown, so repeat the run later: " . ($text ?: curl_error($request)));
        }
        $node = ($node + 1) % count(NODES);
        usleep(500_000);
    }
}

$invoices = [];
foreach (file("php://stdin", FILE_IGNORE_NEW_LINES | FILE_SKIP_EMPTY_LINES) as $line) {
    if (!preg_match('/^([^,]+),(\d{4}-\d\d-\d\d)\r?$/', $line, $fields)) {
        throw new InvalidArgumentException("expected INVOICE_UUID,YYYY-MM-DD, not $line");
    }
    $invoices[] = ["id" => $fields[1], "date" => $fields[2]];
}
billingRun($invoices, function (array $invoice, string $number): void {
    // Save the invoice with its number here, and commit. Throw if it already has a different number.
    echo $invoice["id"], ",", $number, "\n";
});
