using Microsoft.Extensions.Logging;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Startup;
using StreamCoord.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Coordinators;

/// <summary>
/// The partitions of a coordinator topic on this silo. Ends their terms early in shutdown, so that no request is left waiting. One per silo
/// and topic; thread-safe.
/// </summary>
internal abstract class CoordinatorPartitions<TTerm>(
    string topicName,
    InternalTopics topics,
    ReplicaRegistry replicas,
    IGrainFactory grains,
    TimeProvider time,
    ILogger logger
) : ILifecycleParticipant<ISiloLifecycle>
    where TTerm : class, ICoordinatorTerm
{
    private readonly Lock _lock = new();
    private CoordinatorPartition<TTerm>[]? _all;

    /// <summary>The terms that are in memory.</summary>
    public IEnumerable<TTerm> Loaded => (Volatile.Read(ref _all) ?? []).Select(partition => partition.Loaded).OfType<TTerm>();

    private TopicDescription Topic => topics.Describe(topicName)!;

    /// <summary>Returns the partition that stores the state for an id.</summary>
    /// <param name="id">A group id or a transactional id.</param>
    public CoordinatorPartition<TTerm> Of(string id)
    {
        CoordinatorPartition<TTerm>[] all = EnsureAll();
        return all[CoordinatorTopics.PartitionOf(id, all.Length)];
    }

    /// <summary>Returns the partition with this index, or null.</summary>
    public CoordinatorPartition<TTerm>? Find(int partition)
    {
        CoordinatorPartition<TTerm>[] all = EnsureAll();
        return partition >= 0 && partition < all.Length ? all[partition] : null;
    }

    /// <summary>Returns the partitions that this silo leads and that have ever been written to.</summary>
    public async Task<IReadOnlyList<CoordinatorPartition<TTerm>>> FindUsedAsync() => (await FindLedAsync()).Used;

    /// <summary>Returns the indexes of the partitions that this silo leads, and those of them that may have been written to.</summary>
    public async Task<(IReadOnlyList<int> Led, IReadOnlyList<CoordinatorPartition<TTerm>> Used)> FindLedAsync()
    {
        CoordinatorPartition<TTerm>[] all = EnsureAll();
        TopicDescription topic = Topic;
        List<int> led = [];
        List<CoordinatorPartition<TTerm>> used = [];
        for (int partition = 0; partition < all.Length; partition++)
        {
            if (await replicas.FindAsync(topic.TopicId, partition) is { MayLead: true } replica)
            {
                led.Add(partition);
                // The row can name this node although its disk was replaced, or another has taken over. Its empty log then proves nothing.
                if (await MayHaveRecordsAsync(replica) || (replica.Row.LeaderNode is not null && replica.FindTerm()?.HoldsLease != true))
                {
                    used.Add(all[partition]);
                }
            }
        }
        return (led, used);
    }

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(topicName, StartupStage.Leadership, _ => Task.CompletedTask, _ => StopAsync());

    // Opening a log on a stalled disk would never end. If it fails, loading the coordinator says why.
    private static async ValueTask<bool> MayHaveRecordsAsync(PartitionReplica replica)
    {
        try
        {
            if (replica.Log is { Stalls.IsStalled: true, Files.KnownSizeBytes: null })
            {
                return true;
            }
            // A background job may have opened the log just before the stall, and its recovery then does not end either.
            Task<bool> found = replica.HasRecordsAsync().AsTask();
            found.Ignore();
            return (replica.Log.Stalls.IsStalled && !found.IsCompleted) || await found;
        }
        catch (IOException)
        {
            return true;
        }
    }

    /// <summary>Builds a term by reading the log up to an offset. It writes nothing.</summary>
    public abstract Task<TTerm> LoadAsync(CoordinatorLog log, Offset end);

    private Task StopAsync()
    {
        foreach (CoordinatorPartition<TTerm> partition in EnsureAll())
        {
            partition.Stop();
        }
        return Task.CompletedTask;
    }

    // Created lazily: the partition count comes from the leadership table, which is available only after the silo's storage starts.
    private CoordinatorPartition<TTerm>[] EnsureAll()
    {
        lock (_lock)
        {
            return _all ??= [
                .. Topic.Partitions.Select(each => new CoordinatorPartition<TTerm>(
                    new TopicPartition(topicName, each.Partition),
                    LoadAsync,
                    () => replicas.TryFind(Topic.TopicId, each.Partition)?.FindTerm(),
                    grains,
                    time,
                    logger
                )),
            ];
        }
    }
}
