using StreamCoord.Partitions;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;
using StreamCoord.Tables;
using StreamCoord.Tables.Translation;

namespace StreamCoord.Grains.Tables;

/// <summary>Reads a table's topic as a consumer does, through its partitions' grains. Thread-safe.</summary>
internal sealed class TablePartitions(TableTopic topic, TableServices services) : ITableTopic
{
    // A leader that has died must not hold up the other partitions for long. A read may have to wait for the tier.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(20);

    /// <exception cref="TableException">The topic is being deleted, or this silo does not know it yet.</exception>
    public int Count =>
        services.Images.Current.Find(topic.TopicId)?.PartitionCount ?? throw new TableException($"Topic '{topic.Name}' is not available.");

    public Task<PartitionDescription[]> DescribeAsync() => Task.WhenAll(Enumerable.Range(0, Count).Select(DescribeAsync));

    public Task<PartitionDescription> DescribeAsync(int partition) =>
        CallAsync(
            partition,
            grain => grain.Describe(),
            CallTimeout,
            (error, message) => new(error, message, LeaderEpoch.Unknown, Offset.None, Offset.None, Offset.None, 0, 0)
        );

    public Task<FetchReply> FetchAsync(int partition, Offset from, int maxBytes) =>
        CallAsync(
            partition,
            grain => grain.Fetch(new(from, maxBytes, MaxWaitMs: 0, IsolationLevel.ReadCommitted)),
            FetchTimeout,
            (error, message) => new(error, message, RecordData.Empty, Offset.None, Offset.None, Offset.None)
        );

    public Task<EpochEndReply> FindEpochEndAsync(int partition, LeaderEpoch epoch, LeaderEpoch currentEpoch) =>
        CallAsync(
            partition,
            grain => grain.FindEpochEnd(epoch, currentEpoch),
            CallTimeout,
            (error, message) => new(error, message, LeaderEpoch.Unknown, Offset.None)
        );

    public async Task<TopicSchemas> SyncSchemasAsync()
    {
        RegistryState state = await services.Schemas.SyncAsync();
        return new(Of(isKey: true, topic.KeyStrategy), Of(isKey: false, topic.SubjectStrategy));

        SubjectSchemas Of(bool isKey, string strategy) =>
            new(state, services.Schemas.Parser, topic.Name, isKey, SubjectStrategies.OfClass(strategy));
    }

    private async Task<T> CallAsync<T>(
        int partition,
        Func<IPartitionGrain, Task<T>> call,
        TimeSpan timeout,
        Func<ErrorCode, string, T> refuse
    )
    {
        T reply = default!;
        IPartitionGrain grain = services.Grains.GetGrain<IPartitionGrain>(new TopicPartition(topic.Name, partition).ToString());
        return await services.Attempts.TryAsync(async () => reply = await call(grain).WaitAsync(timeout, services.Time)) is { } failure
                ? refuse(ErrorCode.LeaderNotAvailable, $"Its leader did not respond. {failure}")
            : HasItsName() ? reply
            : refuse(ErrorCode.UnknownTopicOrPartition, "The topic was deleted.");
    }

    // The table of a deleted topic can return, so it must not get the records of the next topic of that name.
    private bool HasItsName() => services.Images.Contains(new(topic.Name, 0)) && services.Images.FindId(topic.Name) == topic.TopicId;
}
