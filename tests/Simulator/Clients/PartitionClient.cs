using StreamCoord.Grains.Partitions;
using StreamCoord.Simulator.Checks;

namespace StreamCoord.Simulator.Clients;

/// <summary>Calls a partition's grain on one silo. A call that fails in an outage returns an error that clients retry.</summary>
internal sealed class PartitionClient(SimulatedSilo silo, PartitionCheck partition)
{
    // The log writes offsets into the bytes, and may use them after the caller has given up.
    public Task<AppendReply> AppendAsync(ReadOnlySpan<byte> batch, RequiredAcks acks = RequiredAcks.All) =>
        GuardAsync(Grain<IPartitionGrain>().Append(new AppendRequest(new RecordData(batch.ToArray()), acks)), AppendReply.Refused);

    public Task<FetchReply> FetchAsync(FetchRequest request) =>
        GuardAsync(Grain<IPartitionGrain>().Fetch(request), PartitionFailures.RefuseFetch);

    public Task<KeysReply> ReadKeysAsync(KeysRequest request) =>
        GuardAsync(Grain<IPartitionKeysGrain>().ReadKeys(request), KeysReply.Refused);

    private static async Task<T> GuardAsync<T>(Task<T> call, Func<ErrorCode, string, T> refuse)
    {
        try
        {
            return await call;
        }
        catch (Exception failure) when (SimulatedSilo.IsOutage(failure))
        {
            return refuse(ErrorCode.NotLeaderOrFollower, failure.Message);
        }
    }

    private T Grain<T>()
        where T : IGrainWithStringKey =>
        silo.Get<IGrainFactory>().GetGrain<T>($"{new TopicPartition(FixedTopic.Name, partition.Partition)}");
}
