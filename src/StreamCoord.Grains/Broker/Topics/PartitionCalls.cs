using StreamCoord.Partitions;

namespace StreamCoord.Grains.Topics;

/// <summary>Calls the grains of all partitions of a topic.</summary>
internal static class PartitionCalls
{
    private const int ConcurrentMax = 64;

    public static async Task ForEachPartitionAsync(
        this IGrainFactory grains,
        string topic,
        int partitionCount,
        Func<IPartitionGrain, Task> call
    )
    {
        foreach (int[] partitions in Enumerable.Range(0, partitionCount).Chunk(ConcurrentMax))
        {
            await Task.WhenAll(partitions.Select(i => call(grains.GetGrain<IPartitionGrain>(new TopicPartition(topic, i).ToString()))));
        }
    }
}
