using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Grains.Storage;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.Kafka.Tests.Cluster;

/// <summary>Tests that share one cluster, one after another.</summary>
[CollectionDefinition(nameof(ThreeSilos))]
public sealed class ThreeSilos : ICollectionFixture<ThreeSilosFixture>;

/// <summary>Three silo processes in racks r1, r2 and r3 with one PostgreSQL database. Ready once they have discovered each other.</summary>
public sealed class ThreeSilosFixture : IAsyncLifetime
{
    private const string ScriptFolder = "db/postgresql/";
    private const short MetadataVersion = 12;

    private static readonly TimeSpan JoinLimit = RealTime.Limit(seconds: 60);

    private readonly PostgreSqlServer _server = new();
    private readonly TemporaryDirectory _directory = new();

    public IReadOnlyList<SiloProcess> Silos { get; private set; } = [];

    /// <summary>A bootstrap list with only the given node.</summary>
    public string Bootstrap(int node) => Silos[node - 1].Kafka;

    public async ValueTask InitializeAsync()
    {
        string database = await _server.CreateDatabaseAsync(
            typeof(Database)
                .Assembly.GetManifestResourceNames()
                .Where(name => name.StartsWith(ScriptFolder, StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
                .Select(ReadScript)
        );
        try
        {
            Silos = [await StartAsync(1, database)];
            Silos = [.. Silos, await StartAsync(2, database)];
            Silos = [.. Silos, await StartAsync(3, database)];
        }
        catch
        {
            // Nothing else would stop the silos that did start.
            await DisposeAsync();
            throw;
        }
        for (int node = 1; node <= Silos.Count; node++)
        {
            await AwaitAsync(node, metadata => metadata.Brokers.Count == Silos.Count);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SiloProcess silo in Silos)
        {
            await silo.DisposeAsync();
        }
        await _server.DisposeAsync();
        _directory.Dispose();
    }

    internal Task<KafkaClient> ConnectAsync(int node) => KafkaClient.ConnectAsync(Bootstrap(node));

    /// <summary>Fetches cluster and topic metadata from a node.</summary>
    internal async Task<MetadataResponse> ReadMetadataAsync(int node, params string[] topics)
    {
        await using KafkaClient client = await ConnectAsync(node);
        var request = new MetadataRequest
        {
            Topics = [.. topics.Select(topic => new MetadataRequest.MetadataRequestTopic { Name = topic })],
        };
        return await client.AskAsync<MetadataRequest, MetadataResponse>(request, MetadataVersion);
    }

    /// <summary>Polls a node's metadata until it meets the condition.</summary>
    internal Task<MetadataResponse> AwaitAsync(int node, Func<MetadataResponse, bool> condition, params string[] topics) =>
        Poll.ForAsync(
            () => ReadMetadataAsync(node, topics),
            condition,
            JoinLimit,
            metadata =>
                $"Node {node} lists {metadata.Brokers.Count} brokers and "
                + $"{metadata.Topics.Sum(topic => topic.Partitions.Count)} partitions: {Silos[node - 1].Output}"
        );

    private Task<SiloProcess> StartAsync(int node, string database) =>
        SiloProcess.StartAsync(
            _directory.Combine($"data{node}"),
            $"--StreamCoord:Cluster:ConnectionString={PostgreSqlServer.Pooled(database)}",
            $"--StreamCoord:NodeId={node}",
            $"--StreamCoord:Rack=r{node}",
            // The tests assert where replicas and leaders are.
            "--StreamCoord:Balance:Mode=Off",
            "--StreamCoord:Kafka:ReplicaSelector=RackAware"
        );

    private static string ReadScript(string name)
    {
        using var reader = new StreamReader(typeof(Database).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
