using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups.Storage;

namespace StreamCoord.Simulator.Checks;

/// <summary>A coordinator answers from memory, so that must equal what a new load of its log gives. This needs no model.</summary>
internal sealed class CoordinatorCheck(Cluster cluster)
{
    public int Count { get; private set; }

    /// <summary>Compares the coordinators that write nothing meanwhile. Call it while no disk hangs.</summary>
    public async Task RunAsync()
    {
        foreach (SimulatedSilo silo in cluster.Serving)
        {
            for (int partition = 0; partition < BrokerSilo.CoordinatorPartitions; partition++)
            {
                Task both = Task.WhenAll(
                    CompareAsync(silo, silo.Get<OffsetsPartitions>(), GroupHosting.ConsumerOffsetsId, partition, term =>
                        Describe(silo, term)
                    ),
                    CompareAsync(silo, silo.Get<TransactionPartitions>(), TransactionHosting.TransactionStateId, partition, Describe)
                );
                // A silo that ends never answers.
                await await Task.WhenAny(both, cluster.World.DelayAsync(5_000));
            }
        }
    }

    // A running coordinator has hidden the offsets of deleted topics. A new one does so when it reads them.
    private static IEnumerable<string> Describe(SimulatedSilo silo, OffsetsTerm term) =>
        term.Groups.SelectMany(group =>
            group
                .Offsets.All.Where(each => each.Value.TopicId is not { } id || silo.Get<OffsetTopics>().IsCurrent((each.Key.Topic, id)))
                .Select(each => $"{each.Key} at {each.Value.Offset}")
                .Concat(group.Offsets.Partitions.Where(group.Offsets.IsUnstable).Select(partition => $"{partition} pending"))
                .Concat(group.Consumers.Subscriptions.Select(member => $"member {member.Key}"))
                .Select(fact => $"{group.GroupId}: {fact}")
        );

    private static IEnumerable<string> Describe(TransactionsTerm term) =>
        term.All.Select(each => $"{each.Key}: {Convert.ToHexString(TransactionRecords.Value(each.Value))}");

    private async Task CompareAsync<TTerm>(
        SimulatedSilo silo,
        CoordinatorPartitions<TTerm> coordinators,
        TopicId topicId,
        int partition,
        Func<TTerm, IEnumerable<string>> describe
    )
        where TTerm : class, ICoordinatorTerm
    {
        if (silo.Replicas.TryFind(topicId, partition) is not { IsLeading: true } replica)
        {
            return;
        }
        try
        {
            CoordinatorPartition<TTerm> coordinator = coordinators.Find(partition)!;
            TTerm running = await coordinator.GetTermAsync();
            if (replica.FindTerm() is not { } leader)
            {
                return;
            }
            Offset end = replica.Log.EndOffset;
            using var log = new CoordinatorLog(
                silo.Get<IGrainFactory>().GetGrain<IPartitionGrain>($"{coordinator.Partition}"),
                leader,
                silo.Process,
                silo.Process
            );
            using TTerm loaded = await coordinators.LoadAsync(log, end);
            // A record is applied a moment after it is committed.
            await cluster.World.DelayAsync(100);
            if (!running.HasEnded && replica.Log.EndOffset == end && silo.Process.IsAlive)
            {
                Count++;
                string[] differences =
                [
                    .. describe(running).Except(describe(loaded)).Select(fact => $"only memory has '{fact}'"),
                    .. describe(loaded).Except(describe(running)).Select(fact => $"only the log has '{fact}'"),
                ];
                if (differences is not [])
                {
                    cluster.World.Fail($"The coordinator of {coordinator.Partition} on {silo.Machine}: {string.Join("; ", differences)}.");
                }
            }
        }
        catch (CoordinatorUnavailableException)
        {
            // The leader is changing.
        }
    }
}
