using StreamCoord.Grains.Partitions;

namespace StreamCoord.Simulator.Machines;

/// <summary>The one topic of silos that cannot create topics. Its id and settings come from the schedule.</summary>
internal sealed class FixedTopic(SimulatedSilo silo) : IPartitionTopics
{
    public const string Name = "simulated";

    private readonly Cluster _cluster = silo.Cluster;

    public Task<(TopicId TopicId, bool IsTreeUp)?> FindAsync(TopicPartition partition) =>
        Task.FromResult<(TopicId, bool)?>((_cluster.Find(partition).TopicId, true));

    public Task ConfigureAsync(string name, PartitionReplica replica, bool isTreeUp) => Task.CompletedTask;

    // The schedules use the same keys in every partition, and check each partition as a topic of its own.
    public int? FindPartitionCount(string name) => 1;

    public Task<bool> HoldsSchemasAsync(string name, TopicId topicId) => Task.FromResult(false);

    /// <summary>The settings reach each silo some time after they have changed, or its replica was created.</summary>
    public void ConfigureLater() => silo.Process.After(_cluster.World.Between(0, 1_000), Configure);

    private void Configure()
    {
        foreach (PartitionReplica replica in silo.Replicas.All)
        {
            TopicSettings settings = replica.IsInternal ? replica.Settings : new(_cluster.Setup.TopicConfig);
            if (settings with { CommitsOnMajority = _cluster.CommitsOnMajority } is var wanted && wanted != replica.Settings)
            {
                replica.Configure(wanted, isCurrent: true);
            }
        }
    }
}
