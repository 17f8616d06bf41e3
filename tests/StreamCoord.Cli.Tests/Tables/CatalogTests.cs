using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Client;

namespace StreamCoord.Cli.Tests.Tables;

public sealed class CatalogTests
{
    private const string Tables = $"{TableSite.Catalog}/namespaces/default/tables";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AQuery_SeesWhatWasAcknowledged_AndNothingThatWasAborted()
    {
        await using Site site = await TableSite.StartAsync();
        await site.RunAsync("topics create My.Orders");
        await site.WriteAsync("My.Orders", "before");
        await site.RunAsync("topics alter My.Orders -c streamcoord.table=append");
        Assert.Equal("0:before", await site.QueryAsync("My.Orders"));

        await using Producer producer = site.Server.Client.CreateProducer(new() { TransactionalId = "orders" });
        foreach (string value in (string[])["aborted", "committed"])
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            await producer.ProduceAsync("My.Orders", OutgoingRecord.Of(null, value), Stop);
            await (value == "aborted" ? transaction.AbortAsync(Stop) : transaction.CommitAsync(Stop));
        }

        Assert.Equal("0:before 3:committed", await site.QueryAsync("my_orders"));
        Assert.Matches(@"My.Orders +append +running +2 +2 .* 0 +0\n", await site.RunAsync("tables list"));
        await CheckRoutesAsync(site, await site.LoadAsync("My.Orders"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATable_NeedsThePermissionToReadItsTopic_AndItsTokensOpenNothingElse()
    {
        await using Site site = await TableSite.StartAsync(null, ("Kafka:SaslUsers", "alice:secret"));
        foreach (string topic in (string[])["own", "also", "other"])
        {
            await site.RunAsync($"topics create {topic} -c streamcoord.table=append");
        }
        await site.RunAsync("acls add --principal alice --operation read --topic own");
        await site.RunAsync("acls add --principal alice --operation read --topic also");
        await site.RunAsync("acls add --principal bob --operation read --topic other");
        using HttpClient http = site.Http();
        Assert.Equal(HttpStatusCode.Unauthorized, (await LogInAsync("wrong")).StatusCode);
        string token = (string)(await (await LogInAsync("secret")).Content.ReadFromJsonAsync<JsonNode>(Stop))!["access_token"]!;
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);

        JsonNode listed = (await http.GetFromJsonAsync<JsonNode>(Tables, Stop))!;
        JsonNode own = (await http.GetFromJsonAsync<JsonNode>($"{Tables}/own", Stop))!;

        Assert.Equal(["also", "own"], listed["identifiers"]!.AsArray().Select(table => (string?)table!["name"]));
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync($"{Tables}/other", Stop)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("/v1/topics/own", Stop)).StatusCode);
        JsonNode renewed = (await http.GetFromJsonAsync<JsonNode>((string)own["config"]!["client.refresh-credentials-endpoint"]!, Stop))!;
        JsonNode config = renewed["storage-credentials"]![0]!["config"]!;
        string session = (string)config["s3.session-token"]!;
        Assert.InRange(long.Parse(session.Split('.')[1]) - long.Parse((string)config["s3.session-token-expires-at-ms"]!) / 1_000, 0, 60);
        using var exchange = new FormUrlEncodedContent([new("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange")]);
        Assert.Contains(
            "unsupported_grant_type",
            await (await http.PostAsync($"{TableSite.Catalog}/oauth/tokens", exchange, Stop)).Content.ReadAsStringAsync(Stop)
        );
        http.DefaultRequestHeaders.Authorization = new("AWS4-HMAC-SHA256", "Credential=streamcoord");
        http.DefaultRequestHeaders.Add("X-Amz-Security-Token", session);
        Assert.Equal(HttpStatusCode.OK, await GetFileAsync(own));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetFileAsync(await site.LoadAsync("also")));
        await site.RunAsync("acls add --deny --principal alice --operation read --topic own");
        Assert.Equal(HttpStatusCode.Forbidden, await GetFileAsync(own));

        using HttpClient browser = site.Http();
        foreach (string scoped in (string[])[token, session, $" catalog {token}"])
        {
            browser.DefaultRequestHeaders.Remove("Cookie");
            browser.DefaultRequestHeaders.Add("Cookie", $"{Api.ApiClient.LoginCookie}={Uri.EscapeDataString(scoped)}");
            Assert.DoesNotContain("alice", await browser.GetStringAsync("/v1/me", Stop));
        }

        Task<HttpResponseMessage> LogInAsync(string password) =>
            http.PostAsync(
                $"{TableSite.Catalog}/oauth/tokens",
                new FormUrlEncodedContent([
                    new("grant_type", "client_credentials"),
                    new("client_id", "alice"),
                    new("client_secret", password),
                ]),
                Stop
            );

        async Task<HttpStatusCode> GetFileAsync(JsonNode table) =>
            (await http.GetAsync(CatalogScan.RouteOf(table["metadata-location"]), Stop)).StatusCode;
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AnOpenTransaction_GivesAConsistentTable_ThatIsMarkedAsStale()
    {
        await using Site site = await TableSite.StartAsync(null, ("Tables:FreshWaitMs", "1000"));
        await site.RunAsync("topics create orders -c streamcoord.table=append");
        await site.WriteAsync("orders", "first");
        await using Producer producer = site.Server.Client.CreateProducer(new() { TransactionalId = "orders" });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await producer.ProduceAsync("orders", OutgoingRecord.Of(null, "open"), Stop);
        await TestSupport.Poll.ForAsync(() => site.RunAsync("tables list"), list => list.Contains("running 1 ", StringComparison.Ordinal));

        Assert.Equal("false", (string?)(await site.LoadAsync("orders"))["config"]!["streamcoord.fresh"]);
        Assert.Equal("0:first", await site.QueryAsync("orders"));
    }

    private static async Task CheckRoutesAsync(Site site, JsonNode table)
    {
        using HttpClient http = site.Http();
        string file = CatalogScan.RouteOf(table["metadata-location"]);
        Assert.Equal("true", (string?)table["config"]!["streamcoord.fresh"]);
        Assert.True(JsonNode.DeepEquals(table["metadata"], await http.GetFromJsonAsync<JsonNode>(file, Stop)));
        (string Method, string Path, string? Range, int Status, string Text)[] cases =
        [
            ("GET", file, "bytes=2-7", 206, "format"),
            ("GET", file, "bytes=-1", 206, "}"),
            ("GET", file, "bytes=99999999-", 416, "<Code>InvalidRange</Code>"),
            ("HEAD", file, null, 200, ""),
            ("GET", file.Replace("/metadata/0", "/metadata/9"), null, 404, "<Code>NoSuchKey</Code>"),
            ("GET", $"{file[..file.LastIndexOf('/')]}/..%2Fidentity.json", null, 404, "NoSuchKey"),
            ("HEAD", $"{Tables}/My.Orders", null, 204, ""),
            ("GET", $"{TableSite.Catalog}/namespaces/default%1Fmy_orders/tables/snapshots", null, 404, "NoSuchTableException"),
            ("GET", $"{Tables}/unknown", null, 404, "NoSuchTableException"),
            ("GET", $"{TableSite.Catalog}/namespaces/unknown/tables", null, 404, "NoSuchNamespaceException"),
            ("POST", $"{Tables}/My.Orders/metrics", null, 204, ""),
            ("POST", $"{Tables}/My.Orders", null, 403, "read-only"),
            ("DELETE", $"{Tables}/My.Orders", null, 403, "read-only"),
        ];
        foreach ((string method, string path, string? range, int status, string text) in cases)
        {
            using var request = new HttpRequestMessage(new(method), path);
            request.Headers.Range = range is null ? null : System.Net.Http.Headers.RangeHeaderValue.Parse(range);
            using HttpResponseMessage response = await http.SendAsync(request, Stop);
            string body = await response.Content.ReadAsStringAsync(Stop);
            Assert.True(
                (int)response.StatusCode == status && body.Contains(text, StringComparison.Ordinal),
                $"{method} {path}: {response.StatusCode} {body}"
            );
        }
    }
}
