// The app of docs/http.md with a client from Kiota. Its arguments are the silo's URL and the password of admin.
using System.Net.ServerSentEvents;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Kiota.Abstractions.Authentication;
using Microsoft.Kiota.Bundle;
using StreamCoordApi;
using StreamCoordApi.Models;

var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
trust.CustomTrustStore.ImportFromPemFile("data/security/ca.pem");
using var http = new HttpClient(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = trust } });
http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{args[1]}")));
var api = new ApiClient(new DefaultRequestAdapter(new AnonymousAuthenticationProvider(), httpClient: http) { BaseUrl = args[0] }).V1;

await api.Topics.PostAsync(new() { Name = "orders", Partitions = 1 });
await api.Topics["orders"].Records.PostAsync(new() { Key = "ann", Value = "tea" });
await api.Topics["orders"]
    .RecordsBatch.PostAsync(new() { Records = [new() { Key = "bob", Value = "milk" }, new() { Key = "ann", Value = "honey" }] });

var worker = api.Groups["billing"].Consumers["worker-1"];
await worker.PutAsync(new() { Topics = ["orders"] });
PolledRecords polled = (await worker.Poll.PostAsync(request => request.QueryParameters.WaitMs = 30_000))!;
Console.WriteLine(string.Join(' ', polled.Records!.Select(record => $"{record.Key}={record.Value}")));
await worker.Commit.PostAsync(new() { Receipt = polled.Receipt });

try
{
    await api.Topics["orders"].Records.WithUrl($"{args[0]}/v1/topics/orders/records?vaule=tea").PostAsync(new() { Value = "tea" });
}
catch (ApiError error) when (error.Detail!.Contains("'vaule' is unknown"))
{
    Console.WriteLine("vaule is unknown");
}

var color = api.Znodes["shop/color"];
await api.Znodes["shop"].PostAsync(new MemoryStream());
await color.PostAsync(new MemoryStream("blue"u8.ToArray()));

// Kiota's client waits for the end of a response, so a stream is read without it.
using Stream watch = await http.GetStreamAsync($"{args[0]}/v1/znodes/shop/color?view=watch");
await color.PutAsync(new MemoryStream("green"u8.ToArray()), request => request.Headers.Add("If-Match", "\"0\""));
SseItem<string> change = await SseParser.Create(watch).EnumerateAsync().FirstAsync();
Console.WriteLine($"{(await color.GetAsync())!.Text} {change.EventType}");

Console.Write((await ContendAsync())!.FencingToken > 0 ? "held " : "no token ");
try
{
    await ContendAsync();
}
catch (ApiError error)
{
    Console.WriteLine(error.Status);
}

async Task<HeldLock?> ContendAsync()
{
    OpenedSession session = (await api.Sessions.PostAsync(new() { TimeoutMs = 30_000 }))!;
    return await api.Locks["shop/checkout"]
        .PostAsync(request =>
        {
            request.QueryParameters.Session = session.Id;
            request.Headers.Add("X-Session-Password", session.Password!);
        });
}
