using Orleans.Metadata;

namespace StreamCoord.Partitions;

/// <summary>
/// Reads one partition of a topic with <see cref="Topics.TopicConfigs.KeyIndex"/> by key. It is the same grain as
/// <see cref="IPartitionGrain"/>, with the same key and the same kinds of failure.
/// </summary>
[Alias("StreamCoord.IPartitionKeysGrain"), DefaultGrainType(IPartitionGrain.GrainType)]
internal interface IPartitionKeysGrain : IGrainWithStringKey
{
    /// <summary>
    /// Returns the records of some keys. It sees every write and transaction that was acknowledged before the call, and no record of an
    /// open or aborted transaction, unless a query has <see cref="KeyQuery.IncludesUncommitted"/>.
    /// </summary>
    [Alias("ReadKeys")]
    Task<KeysReply> ReadKeys(KeysRequest request);

    /// <summary>The state of the leader's index.</summary>
    [Alias("DescribeKeys")]
    Task<KeyIndexDescription> DescribeKeys();
}
