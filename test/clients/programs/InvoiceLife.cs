// Takes invoices through their life with the client that NSwag generates. generators.ts checks the output.
using System.Text.Json;
using Folio;

var http = new HttpClient { DefaultRequestHeaders = { { "X-API-Key", args[1] } } };
var folio = new FolioClient(http) { BaseUrl = args[0] };

var definition = new DefineSequenceBody
{
    Format_template = "N-{SEQ:10}",
    Start = 5_000_000_000,
    Reset_rule = DefineSequenceBodyResetRule.Never,
};
DefineSequence200 defined = await folio.DefineSequenceAsync(definition, "NET");
GetSequence200 sequence = await folio.GetSequenceAsync("NET", consistency: GetSequenceConsistency.Linearizable);
Console.WriteLine($"defined {defined.Start} to {sequence.Maximum}");

GetStatus200 unused = await folio.GetStatusAsync("NET");
DrawNumber200 number = await folio.DrawNumberAsync(new DrawNumberBody { Prefix = "NET", Document_ref = "a" });
GetStatus200 status = await folio.GetStatusAsync("NET");
Console.WriteLine($"drew {number.Counter}, status {status.Current_counter}");
Console.WriteLine($"has a last draw: {unused.Last_generated is not null}, then {status.Last_generated is not null}");

var found = await folio.FindNumbersAsync(full_number: number.Full_number);
var matches = JsonSerializer.SerializeToElement(found).Deserialize<FindNumbers200Variant1>()!;
Console.WriteLine($"found document {matches.Numbers.Single().Document_ref}");

var confirmation = new ConfirmBody { Prefix = "NET", Full_number = number.Full_number, Message_id = number.Message_id };
Confirm200 confirmed = await folio.ConfirmAsync(confirmation);
Console.WriteLine($"{confirmed.State} {confirmed.Counter}");

var voided = await folio.VoidAsync(new() { Prefix = "NET", Counter = number.Counter, Reason = "misprinted" });
Console.WriteLine($"{voided.State} {voided.Full_number}");

Reserve201 early = await folio.ReserveAsync(new() { Prefix = "NET", Ttl_seconds = 900 });
Reserve201 late = await folio.ReserveAsync(new() { Prefix = "NET", Ttl_seconds = 900, Binding = ReserveBodyBinding.Late });
Console.WriteLine($"reserved {early.Counter} and {late.Counter?.ToString() ?? "a ticket"}");
await folio.ReleaseReservationAsync(new() { Reason = "abandoned" }, early.Reservation_id);

string? after = null;
do
{
    ListGaps200 page = await folio.ListGapsAsync("NET", after: after, limit: 1);
    foreach (ListGaps200GapsItem gap in page.Gaps)
    {
        Console.WriteLine($"gap {gap.First_counter}: {gap.Reason}, on a page of {page.Gaps.Count}");
    }
    after = page.Next;
} while (after is not null);

GetCluster200 cluster = await folio.GetClusterAsync();
Console.WriteLine($"has a backup: {cluster.Last_backup is not null}");

try
{
    await folio.ConfirmAsync(confirmation);
}
catch (ApiException<Problem> e)
{
    Console.WriteLine($"{e.StatusCode} {e.Result.Code}");
}

using FileResponse export = await folio.ExportRecordsAsync("NET");
using var record = JsonDocument.Parse(new StreamReader(export.Stream).ReadLine()!);
Console.WriteLine($"exported a record of {record.RootElement.GetProperty("prefix")}");
using FileResponse backup = await folio.DownloadBackupAsync();
Console.WriteLine($"backed up: {backup.Stream.ReadByte() >= 0}");

// The shop's types are numbered, so let the compiler infer them where it can.
var user = (await folio.CreateUserAsync(new() { Email = "ada@example.com", Name = "Ada", Age = 36 })).Data;
var single = (await folio.PlaceOrderAsync(new() { User_id = user.Id, Product_id = "LAMP", Quantity = 1, Total_price = 10 })).Data;
var cart = (await folio.PlaceOrderAsync(new()
{
    User_id = user.Id,
    Currency = Body3Currency.EUR,
    Lines = [new() { Product_id = "LAMP", Quantity = 2, Unit_price = 10, Tax_rate = 19 }],
})).Data;
Console.WriteLine($"ordered {single.Invoice_number} and {cart.Invoice_number}: {cart.Total_price} {cart.Currency}");
var delivered = (await folio.ChangeOrderAsync(new() { Status = Body4Status.Delivered }, $"{cart.Id}")).Data;
var note = (await folio.CreditOrderAsync(new() { Reason = "returned" }, $"{cart.Id}")).Data;
Console.WriteLine($"{delivered.Status.ToString().ToLower()}, and credited by {note.Number}");
