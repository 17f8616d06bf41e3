using StreamCoord.Gateway.Kafka.Tests;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

[assembly: AssemblyFixture(typeof(SiloFixture))]

namespace StreamCoord.Gateway.Kafka.Tests;

/// <summary>A silo process shared by all tests. Each test uses its own topics.</summary>
public sealed class SiloFixture : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private int _topics;

    public SiloProcess Silo { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Silo = await SiloProcess.StartAsync(
            _directory.Path,
            "--StreamCoord:Kafka:RequestBytesMax=2000000",
            "--StreamCoord:Transactions:CheckIntervalMs=100",
            // The tests' batches have an old timestamp, so a round of retention would delete them.
            "--StreamCoord:Log:MaintenanceIntervalMs=86400000",
            "--StreamCoord:Log:CompactionIntervalMs=100"
        );

    public async ValueTask DisposeAsync()
    {
        await Silo.DisposeAsync();
        _directory.Dispose();
    }

    /// <summary>A new connection.</summary>
    internal Task<KafkaClient> ConnectAsync() => KafkaClient.ConnectAsync(Silo.Kafka);

    /// <summary>A name that no other test has.</summary>
    internal string NewTopic() => $"topic-{Interlocked.Increment(ref _topics)}";
}
