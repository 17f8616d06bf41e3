using System.Text.Json;
using Confluent.Kafka;
using Microsoft.Playwright;
using StreamCoord.Api;
using StreamCoord.Cli.Tests;
using StreamCoord.Client;
using StreamCoord.Client.Recipes;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.TestSupport;
using StreamCoord.WebConsole.Tests.Browsing;

[assembly: AssemblyFixture(typeof(SampleCluster))]

namespace StreamCoord.WebConsole.Tests.Browsing;

/// <summary>One browser, and one silo with the data of a small shop. A test that changes data uses names of its own.</summary>
public sealed class SampleCluster : IAsyncLifetime
{
    public const int Orders = 600;

    public const string Payment = """
        {"type":"record","name":"Payment","fields":[{"name":"orderId","type":"long"},{"name":"customer","type":["null","string"]},
          {"name":"amount","type":{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}},
          {"name":"due","type":{"type":"int","logicalType":"date"}}]}
        """;

    private static readonly int PatienceMs = (int)RealTime.Limit(seconds: 45).TotalMilliseconds;

    private IPlaywright _playwright = null!;

    // Started by the first test that opens a page, so that only those tests are skipped without Chromium.
    private Lazy<Task<IBrowser>> _browser = null!;

    /// <summary>The time of order 0. One more was written every minute.</summary>
    public static DateTimeOffset Start { get; } = new(DateTime.UtcNow.Date.AddHours(-10));

    public StreamCoordServer Server { get; private set; } = null!;

    public ApiClient Api { get; private set; } = null!;

    public ZNodeSession Session { get; private set; } = null!;

    public static OutgoingRecord Order(int id) =>
        OutgoingRecord.Of($"order-{id}", $$"""{"id":{{id}},"customer":{"id":{{id % 100}}},"items":{{1 + (id % 4)}},"status":"paid"}""");

    public async ValueTask InitializeAsync()
    {
        SetDefaultExpectTimeout(PatienceMs);
        _playwright = await Playwright.CreateAsync();
        _browser = new(() => Chromium.LaunchAsync(_playwright));
        Server = await new StreamCoordServerBuilder()
            .WithLog(Console.Error.WriteLine)
            .WithTopic("orders", 3, ("retention.ms", "2592000000"))
            .WithRecords(
                "orders",
                Enumerable.Range(0, Orders).Select(id => Order(id) with { TimestampMs = Start.AddMinutes(id).ToUnixTimeMilliseconds() })
            )
            .WithRecords("invoices", ("invoice-1", "12.50 EUR"))
            .WithZNode("/shop/config", """{"currency":"EUR","shipping":4.9}""")
            .StartAsync();
        Api = new ApiClient(Server.HttpAddress, new SocketsHttpHandler());
        await Api.SendAsync(HttpMethod.Put, "/v1/znodes/shop/config", new StringContent("""{"currency":"EUR","shipping":49}"""), default);
        Session = await Server.Client.OpenSessionAsync();
        await new DistributedLock(Session, "/locks/nightly-report", "report-worker-1").AcquireAsync();
        await ConsumeAndLeaveAsync("billing");
        await Api.SendAsync(HttpMethod.Post, "/v1/queues/shippers/topics/orders/take?limit=12", null, default);
        await AddPaymentsAsync("payments", "AVRO", Payment);
        string next = Payment[..^2] + """,{"name":"currency","type":"string","default":"EUR"}]}""";
        await new SchemaSubject(Api, "payments-value").RegisterAsync("AVRO", next, []);
    }

    /// <summary>Runs the tool's commands, separated by semicolons, and returns the last output. Input follows a '&lt;'.</summary>
    public async Task<string> RunAsync(string commands, Uri? server = null)
    {
        string output = "";
        foreach (string[] command in commands.Split("; ", StringSplitOptions.RemoveEmptyEntries).Select(each => each.Split(" < ")))
        {
            output = (
                await Tool.RunAsync(
                    [.. command[0].Split(' '), "--url", $"{server ?? Server.HttpAddress}"],
                    command.ElementAtOrDefault(1) ?? ""
                )
            )
                .Done()
                .Out;
        }
        return output;
    }

    /// <summary>Creates a topic with a schema, and with the payments of orders 100 to 119 under 64-bit keys.</summary>
    public async Task AddPaymentsAsync(string topic, string type, string schema, string? message = null)
    {
        await new SchemaSubject(Api, $"{topic}-value").RegisterAsync(type, schema, []);
        IEnumerable<string> lines =
            from id in Enumerable.Range(100, 20)
            let value = $$"""{"orderId":{{id}},"customer":"Müller","amount":{{id - 86}}.99,"due":"2024-10-04"}"""
            select JsonSerializer.Serialize(
                new
                {
                    key = $"{id}",
                    value,
                    headers = new[] { new { name = "trace", value_base64 = "AP8=" }, new { name = "tenant", value_base64 = "YWNtZQ==" } },
                }
            );
        string route = ApiClient.Query(
            $"/v1/topics/{topic}/records:import?key_format=int64&value_format=schema",
            ("value_message", message)
        );
        await Api.SendAsync(HttpMethod.Put, route, new StringContent(string.Join('\n', lines), null, "application/x-ndjson"), default);
    }

    /// <summary>Leaves a group without members that has committed offset 1 in each partition of the orders.</summary>
    public Task ConsumeAndLeaveAsync(string group) =>
        Task.Run(() =>
        {
            var config = new ConsumerConfig
            {
                BootstrapServers = Server.BootstrapServers,
                GroupId = group,
                ClientId = "biller-1",
                AutoOffsetReset = AutoOffsetReset.Earliest,
                EnableAutoCommit = false,
            };
            using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
            consumer.Subscribe("orders");
            Assert.NotNull(consumer.Consume(PatienceMs));
            consumer.Commit(consumer.Assignment.Select(partition => new TopicPartitionOffset(partition, 1)));
            consumer.Close();
        });

    public async ValueTask DisposeAsync()
    {
        using (_playwright)
        using (Api)
        await using (Server)
        await using (Session)
        {
            if (_browser.IsValueCreated)
            {
                await (await _browser.Value).DisposeAsync();
            }
        }
    }

    /// <summary>Opens a page, or by default the server's root as a user does.</summary>
    internal async Task<Tab> OpenAsync(string? page = null, Uri? server = null, string zone = "UTC")
    {
        server ??= Server.HttpAddress;
        IBrowserContext context = await (await _browser.Value).NewContextAsync(new() { BaseURL = $"{server}", TimezoneId = zone });
        context.SetDefaultTimeout(PatienceMs);
        var tab = new Tab(await context.NewPageAsync(), server);
        await tab.Page.GotoAsync(page is null ? "/" : $"/console/{page}");
        await tab.LoadedAsync();
        return tab;
    }
}
