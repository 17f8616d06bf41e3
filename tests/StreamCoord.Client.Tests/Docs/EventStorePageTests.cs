using System.Text.RegularExpressions;
using Confluent.Kafka;
using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.TestingHost;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.EventSourcing;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;

namespace StreamCoord.Client.Tests.Docs;

/// <summary>Runs the examples of docs/event-store-csharp.md and checks that the page matches the test code.</summary>
public sealed partial class EventStorePageTests(OutsideFixture coord)
{
    [Fact]
    public void EveryExample_MatchesTheTestCode()
    {
        string here = Folded(File.ReadAllText(RepositoryFiles.PathOf("tests/StreamCoord.Client.Tests/Docs/EventStorePageTests.cs")));
        MatchCollection examples = Example().Matches(File.ReadAllText(RepositoryFiles.PathOf("docs/event-store-csharp.md")));

        Assert.Equal(4, examples.Count);
        Assert.All(examples, example => Assert.Contains(Folded(example.Groups[1].Value), here));
    }

#pragma warning disable xUnit1051 // The examples omit cancellation tokens.
    [Fact]
    public async Task TheClientsExamples_Run()
    {
        StreamCoordClient client = coord.Client;
        await client.Topics.CreateAsync("stock", 3, configs: new Dictionary<string, string> { ["streamcoord.key.index"] = "true" });
        var stock = client.Topic<string, Stock>("stock");
        await stock.ProduceIfUnchangedAsync("apples", new Stock(10), lastSeen: null);

        while (true)
        {
            TypedRecord<string, Stock>? seen = await stock.ReadLatestAsync("apples");
            int count = seen?.Value?.Count ?? 0;
            try
            {
                await stock.ProduceIfUnchangedAsync("apples", new Stock(count + 1), seen);
                break;
            }
            catch (AppendConflictException)
            {
                // Another writer was faster. Read again.
            }
        }

        ConsumedRecord? yesterday = await client.Keys.ReadAtAsync("stock", "apples", DateTimeOffset.UtcNow.AddDays(-1));
        List<Stock?> history = await stock.ReadKeyAsync("apples").Select(each => each.Value).ToListAsync();

        Assert.Null(yesterday);
        Assert.Equal([new(10), new(11)], history);
    }
#pragma warning restore xUnit1051

    [Fact]
    public async Task TheGrain_SharesItsEventsWithAKafkaClient()
    {
        var builder = new InProcessTestClusterBuilder(1);
        builder.ConfigureSilo(
            (_, silo) =>
            {
                silo.Services.AddStreamCoordClient(options => options.Gateways = [coord.Silo.Gateway]);
                silo.AddStreamCoordEventSourcing("wallets", options => options.AddEvent<Booked>().Topic = "wallets");
            }
        );
        await using InProcessTestCluster cluster = await builder.DeployAsync();
        IWalletGrain wallet = cluster.Client.GetGrain<IWalletGrain>("ada");
        Assert.True(await wallet.TryBook(30));

        using var kafka = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = coord.Kafka }).Build();
        Headers headers = new() { { "streamcoord.event.type", "Booked"u8.ToArray() }, { "streamcoord.if", "key-offset=0"u8.ToArray() } };
        await kafka.ProduceAsync(
            "wallets",
            new()
            {
                Key = "wallet/ada",
                Value = """{"amount":-25}""",
                Headers = headers,
            },
            TestContext.Current.CancellationToken
        );

        Assert.False(await wallet.TryBook(-10));
        Assert.True(await wallet.TryBook(-5));
    }

    private static string Folded(string code) => Blanks().Replace(code, "");

    // Leaves out the complete program, which PageProgramTests compiles.
    [GeneratedRegex("```csharp\n(?!using [A-Z][A-Za-z.]*;)(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();
}

public sealed record Stock(int Count);

public interface IWalletGrain : IGrainWithStringKey
{
    Task<bool> TryBook(int amount);
}

public sealed record Booked(int Amount);

public sealed class Wallet
{
    public int Balance { get; private set; }

    public void Apply(Booked booked) => Balance += booked.Amount;
}

[LogConsistencyProvider(ProviderName = "wallets")]
public sealed class WalletGrain : JournaledGrain<Wallet>, IWalletGrain
{
    public async Task<bool> TryBook(int amount)
    {
        while (State.Balance + amount >= 0)
        {
            if (await RaiseConditionalEvent(new Booked(amount)))
            {
                return true;
            }
        }
        return false;
    }
}
