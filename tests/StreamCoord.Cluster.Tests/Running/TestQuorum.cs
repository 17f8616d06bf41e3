using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Log.Storage;
using StreamCoord.Quorum;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Network;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.Storage;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>
/// A cluster's quorum, read through a member in the test process. That member is an observer, so it neither votes nor relays messages.
/// Reads are thread-safe; one caller at a time joins and leaves.
/// </summary>
internal sealed class TestQuorum(ClusterNetwork? network, string directory) : ITestStore
{
    private const int DefaultPort = 11110;
    private const string TablePrefix = "leadership/";

    private readonly string _nodes = network is null
        ? QuorumAddresses.Choose(TestCluster.NodeCount)
        : string.Join(',', Enumerable.Range(1, TestCluster.NodeCount).Select(network.AddressOf));

    private QuorumNetwork? _connections;
    private volatile QuorumMember? _observer;

    public IEnumerable<Member> Voters => _observer!.Committed.Members.Voters();

    public string[] OptionsOf(int node) =>
        [
            "--node",
            $"{node}",
            "--cluster",
            _nodes,
            .. node > TestCluster.NodeCount && network is null
                ? [$"--StreamCoord:Cluster:Endpoint={QuorumAddresses.Choose(1)}"]
                : Array.Empty<string>(),
        ];

    /// <summary>Joins as an observer, unless already joined. The silos must be ready.</summary>
    public async Task EnsureJoinedAsync()
    {
        if (_connections is not null)
        {
            return;
        }
        string address = $"{network?.AddressOf(ClusterNetwork.Clients) ?? SiloPlace.Loopback.Address}:0";
        var self = new Hello(ClusterNetwork.Clients, Guid.NewGuid(), Guid.NewGuid(), address, Origin.Empty);
        _connections = new QuorumNetwork(self, null, TimeProvider.System);
        Probe[] probes = await Task.WhenAll(
            _nodes.Split(',').Select(node => _connections.ProbeAsync(network is null ? node : $"{node}:{DefaultPort}"))
        );
        Hello[] silos = [.. probes.Select(probe => probe.Hello).OfType<Hello>()];
        var file = QuorumFile.Create(
            new PhysicalDisk(),
            directory,
            Assert.Single(silos.Select(silo => silo.Store!).Distinct()),
            self.MemberId,
            Save.Empty
        );
        _observer = new QuorumMember(file, Save.Empty, _connections, TimeProvider.System, NullLogger.Instance);
        var join = new Message.Join(self.Node, _connections.Self.Address, Voters: 0);
        await Poll.UntilAsync(
            () =>
            {
                Array.ForEach(silos, silo => _observer.Send(silo.MemberId, join));
                return _observer.Committed.Members.Any(member => member.Id == self.MemberId);
            },
            "the quorum admits the tests' observer",
            pauseMsMax: 50,
            TestCluster.WholeLimit
        );
    }

    /// <summary>Stops the observer, as a recovery requires of all members.</summary>
    public async ValueTask LeaveAsync()
    {
        await (_observer?.DisposeAsync() ?? default);
        await (_connections?.DisposeAsync() ?? default);
        _connections = null;
    }

    /// <summary>Waits for a Raft leader that a majority confirms, and returns its node id.</summary>
    public async Task<int> FindLeaderAsync()
    {
        Guid leader = (await SyncAsync()).Leader;
        return _observer!.Members.Single(member => member.Id == leader).Node;
    }

    public async Task<IReadOnlyList<PartitionRow>> ReadRowsAsync()
    {
        await SyncAsync();
        return await PeekRowsAsync();
    }

    public Task<IReadOnlyList<PartitionRow>> PeekRowsAsync() =>
        Task.FromResult<IReadOnlyList<PartitionRow>>([
            .. _observer!
                .Committed.State.Tables.Where(table => table.Key.StartsWith(TablePrefix, StringComparison.Ordinal))
                .SelectMany(table =>
                    table.Value.Select(row => Parse(table.Key[TablePrefix.Length..], row.Key, row.Value.Value.Split(';')))
                ),
        ]);

    public ValueTask DisposeAsync() => LeaveAsync();

    // The fields are listed in docs/internals/quorum.md.
    private static PartitionRow Parse(string topicId, string partition, string[] fields) =>
        new(
            topicId,
            Number(partition),
            Replicas: fields[3],
            Epoch: Number(fields[1]),
            Leader: Number(fields[2]),
            InSync: fields[6],
            Version: Number(fields[0])
        );

    private static int Number(string text) => text is "" ? -1 : int.Parse(text, CultureInfo.InvariantCulture);

    private Task<Message.ReadReply> SyncAsync() =>
        Poll.RetryAsync(() => _observer!.SyncAsync(), failure => failure is QuorumUnavailableException, TestCluster.WholeLimit);
}
