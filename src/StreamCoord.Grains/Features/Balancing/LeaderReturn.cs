using Microsoft.Extensions.Logging;
using StreamCoord.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>
/// Gives a silo that has started the partitions that prefer it, as soon as it is in sync for them. That happens once for each start, so a
/// leader that hands over because of its disk does not get them back at once. Each silo handles the partitions that it leads.
/// </summary>
internal sealed class LeaderReturn(
    ReplicaRegistry replicas,
    LeadershipMoves moves,
    LeadershipCache rows,
    IClusterNodes nodes,
    IClusterStore store,
    IBrokers brokers,
    TopicOptions options,
    TimeProvider time,
    ILogger<LeaderReturn> logger
) : BackgroundJob(new JobSchedule(store.IsShared && options.LeaderBalanceIntervalMs > 0 ? 1_000 : 0), time, logger)
{
    /// <summary>Each attempt pauses the partition's appends. After so many, it is left to <see cref="PreferredLeaderElection"/>.</summary>
    private const int AttemptsMax = 3;

    private const int MovesAtOnce = 4;

    // Used only by the rounds: the last process of each other node that was seen serving, and the attempts left for each partition.
    private readonly Dictionary<NodeId, SiloAddress> _seen = [];
    private readonly Dictionary<(TopicId TopicId, int Partition), int> _owed = [];

    protected override bool IsIdle => !Started.Any() && !Led.Any();

    private IEnumerable<(NodeId Node, SiloAddress Silo)> Started =>
        from replica in nodes.Alive
        let silo = nodes.Find(replica.Node)
        where replica.Node != nodes.Self && silo?.Equals(_seen.GetValueOrDefault(replica.Node)) == false
        select (replica.Node, silo);

    private IEnumerable<PartitionReplica> Led =>
        _owed.Keys.Select(key => replicas.TryFind(key.TopicId, key.Partition)).OfType<PartitionReplica>().Where(each => each.IsLeading);

    protected override Task StartAsync()
    {
        nodes.Changed += Wake;
        return base.StartAsync();
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        foreach ((TopicId, int) key in _owed.Keys.Where(key => _owed[key] == 0 || !IsOwed(rows.Find(key.TopicId, key.Partition))).ToArray())
        {
            _owed.Remove(key);
        }
        foreach (PartitionReplica[] some in Led.Where(replica => IsDue(replica.Row)).ToArray().Chunk(MovesAtOnce))
        {
            if (stopping.IsCancellationRequested || replicas.HandingOver.IsCancellationRequested)
            {
                return;
            }
            bool[] moved = await Task.WhenAll(some.Select(replica => moves.TryMoveAsync(replica, replica.Row.Replicas[0])));
            foreach ((PartitionReplica replica, bool isMoved) in some.Zip(moved))
            {
                _owed[(replica.TopicId, replica.Partition)] = isMoved ? 0 : _owed[(replica.TopicId, replica.Partition)] - 1;
            }
        }
        // Clients can reach a silo only once it has registered as a broker.
        foreach ((NodeId node, SiloAddress silo) in Started.Where(started => brokers.Find(started.Node) is not null).ToArray())
        {
            _seen[node] = silo;
            foreach (LeadershipRow row in rows.All.Where(row => row.Replicas[0] == node && IsOwed(row)))
            {
                _owed[(row.TopicId, row.Partition)] = AttemptsMax;
            }
        }
    }

    // The balancer may move a replica while the silo starts. The return then waits for that.
    private static bool IsDue(LeadershipRow row) =>
        !row.Assignment.IsMoving && row.InSync.Members.Any(member => member.Node == row.Replicas[0]);

    // The tree is only one partition, and a change of its leader delays every silo.
    private bool IsOwed(LeadershipRow? row) =>
        row is { LeaderNode: { } leader }
        && leader != row.Replicas[0]
        && row.TopicId != TreePartition.TopicId
        && nodes.Find(row.Replicas[0]) is not null;
}
