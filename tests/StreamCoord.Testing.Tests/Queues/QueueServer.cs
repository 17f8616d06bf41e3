using StreamCoord.Server;

namespace StreamCoord.Testing.Tests.Queues;

/// <summary>One server for tests that run one after the other, because they skip its time.</summary>
[CollectionDefinition(nameof(QueueServer))]
public sealed class QueueServer : IAsyncLifetime, ICollectionFixture<QueueServer>
{
    public TestClock Clock { get; } = new();

    public ServerFaults Faults { get; } = new();

    public StreamCoordServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Server = await new StreamCoordServerBuilder().WithClock(Clock).WithFaults(Faults).StartAsync();

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}
