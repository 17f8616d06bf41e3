using Orleans.Concurrency;
using StreamCoord.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Balancing;

/// <summary>Reports to the balancer on a node. Key: the node.</summary>
[Alias("StreamCoord.INodeLoadGrain")]
internal interface INodeLoadGrain : IGrainWithStringKey
{
    /// <summary>Measures the disk and the partitions that the node leads.</summary>
    [Alias("MeasureLeaders")]
    Task<LoadReport> MeasureLeaders();

    /// <summary>Returns the size of the node's replica of a partition, or 0.</summary>
    [Alias("MeasureReplica")]
    Task<long> MeasureReplica(TopicId topicId, int partition);

    /// <summary>See <see cref="IBalancer.PlanAsync"/>. Only the controller knows the traffic.</summary>
    [Alias("Plan")]
    Task<BalancePlan> Plan();
}

[GenerateSerializer, Immutable, Alias("StreamCoord.LoadReport")]
internal sealed record LoadReport(
    [property: Id(0)] long DiskUsedBytes,
    [property: Id(1)] long DiskTotalBytes,
    [property: Id(2)] List<LogLoad> Logs
);

/// <summary>A log's size, and its traffic since the silo started.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.LogLoad")]
internal readonly record struct LogLoad(
    [property: Id(0)] TopicId TopicId,
    [property: Id(1)] int Partition,
    [property: Id(2)] long SizeBytes,
    [property: Id(3)] long BytesIn,
    [property: Id(4)] long BytesOut
);

/// <inheritdoc cref="INodeLoadGrain"/>
[Reentrant, NodePlacement, GrainType("node-load")]
internal sealed class NodeLoadGrain(ReplicaRegistry replicas, LeadershipCache rows, ILogDirectory directory, BalanceSurvey survey)
    : Grain,
        INodeLoadGrain
{
    public async Task<LoadReport> MeasureLeaders()
    {
        List<LogLoad> logs = [];
        foreach (LeadershipRow row in rows.All.Where(row => (row.LeaderNode ?? row.InSync.Members[0].Node) == replicas.Self))
        {
            if (await replicas.FindAsync(row.TopicId, row.Partition) is { } replica && await FindSizeAsync(replica) is { } sizeBytes)
            {
                (long bytesIn, long bytesOut) = replica.Log.TrafficBytes;
                logs.Add(new LogLoad(row.TopicId, row.Partition, sizeBytes, bytesIn, bytesOut));
            }
        }
        VolumeSize disk = await directory.MeasureAsync();
        return new LoadReport(disk.TotalBytes - disk.UsableBytes, disk.TotalBytes, logs);
    }

    public Task<long> MeasureReplica(TopicId topicId, int partition) =>
        Task.FromResult(replicas.TryFind(topicId, partition)?.Log.Files.KnownSizeBytes ?? 0);

    public Task<BalancePlan> Plan() => Task.Run(survey.PreviewAsync);

    // Null if the log cannot be opened.
    private static async ValueTask<long?> FindSizeAsync(PartitionReplica replica)
    {
        if (replica.Log.Files.KnownSizeBytes is null)
        {
            Task opening = replica.HasRecordsAsync().AsTask();
            await opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
        return replica.Log.Files.KnownSizeBytes;
    }
}
