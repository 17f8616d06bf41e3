using System.Collections.Immutable;
using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Cluster;

public sealed class ClusterNodesTests
{
    [Fact]
    public async Task ADeparture_IsApplied_WhileTheDatabaseIsUnreadable()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using TreeSilo silo = await TreeSilo.StartAsync();
        Database database = silo.Services.GetRequiredService<Database>();
        var membership = new Membership();
        var time = new FakeTimeProvider();
        using ClusterNodes nodes = ActivatorUtilities.CreateInstance<ClusterNodes>(
            silo.Services,
            membership,
            new SqlClusterStore(database),
            time
        );
        var lifecycle = new SiloLifecycleSubject(NullLogger<SiloLifecycleSubject>.Instance);
        nodes.Participate(lifecycle);
        await lifecycle.OnStart(cancellation);
        Assert.NotNull(nodes.Find(new NodeId(2)));
        await database.RunAsync(async connection =>
        {
            await using DbCommand command = connection.CreateCommand("DROP TABLE data_directory", []);
            return await command.ExecuteNonQueryAsync(cancellation);
        });

        await membership.Updates.Writer.WriteAsync(Snapshot(SiloStatus.Active), cancellation);
        // One read at startup, and one before each retry.
        await Poll.AdvanceUntilAsync(() => time.Advance(TimeSpan.FromSeconds(1)), () => membership.Reads >= 3);
        await lifecycle.OnStop(cancellation);

        Assert.Null(nodes.Find(new NodeId(2)));
    }

    private static ClusterMembershipSnapshot Snapshot(SiloStatus status)
    {
        var address = SiloAddress.New(IPAddress.Loopback, 0, 1);
        return new(ImmutableDictionary<SiloAddress, ClusterMember>.Empty.Add(address, new ClusterMember(address, status, "2")), default);
    }

    /// <summary>Reports node 2 as active on the first read and as dead afterwards.</summary>
    private sealed class Membership : IClusterMembershipService
    {
        private int _reads;

        public int Reads => Volatile.Read(ref _reads);

        public Channel<ClusterMembershipSnapshot> Updates { get; } = Channel.CreateUnbounded<ClusterMembershipSnapshot>();

        public ClusterMembershipSnapshot CurrentSnapshot =>
            Snapshot(Interlocked.Increment(ref _reads) == 1 ? SiloStatus.Active : SiloStatus.Dead);

        public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => Updates.Reader.ReadAllAsync();

        public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) => default;

        public Task<bool> TryKill(SiloAddress siloAddress) => throw new NotSupportedException();
    }
}
