using StreamCoord.Grains.Groups;
using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>What a share partition's leader needs from its group: the settings, and a place for its state. Thread-safe.</summary>
internal interface IShareStore
{
    /// <inheritdoc cref="GroupConfigStore.SettingsOf"/>
    ShareSettings SettingsOf(string groupId);

    /// <summary>True while some of the group's settings are not understood. With the defaults, failed jobs would be dropped.</summary>
    bool IsSuspended(string groupId);

    static string DescribeSuspension(string groupId) =>
        $"Group '{groupId}' waits until its settings are corrected. See 'streamcoord problems'.";

    /// <inheritdoc cref="ILedShareGroupGrain.Open"/>
    Task<OpenedShare> OpenAsync(string groupId, SharePartitionId partition, Guid writer, long? start);

    /// <inheritdoc cref="ILedShareGroupGrain.Write"/>
    Task<GroupReply> WriteAsync(string groupId, SharePartitionId partition, Guid writer, long version, ShareSnapshot changes);

    /// <inheritdoc cref="ILedShareGroupGrain.AddCompletion"/>
    Task<GroupReply> AddCompletionAsync(string groupId, SharePartitionId partition, Guid writer, long offset, JobTransaction transaction);

    /// <inheritdoc cref="ILedShareGroupGrain.ListCompletions"/>
    Task<CompletionList> ListCompletionsAsync(string groupId, SharePartitionId partition, Guid writer);
}

/// <summary>Keeps the state at the group's coordinator.</summary>
internal sealed class CoordinatorShareStore(ShareRoutes routes, GroupConfigStore configs) : IShareStore
{
    public ShareSettings SettingsOf(string groupId) => configs.SettingsOf(groupId);

    public bool IsSuspended(string groupId) => configs.Find(groupId).IsIncomplete;

    public async Task<OpenedShare> OpenAsync(string groupId, SharePartitionId partition, Guid writer, long? start)
    {
        // Just after startup, the cache has only the default settings.
        await configs.RefreshAsync(groupId);
        if (IsSuspended(groupId))
        {
            return new(ErrorCode.CoordinatorNotAvailable, IShareStore.DescribeSuspension(groupId));
        }
        return await routes.ToCoordinatorAsync(
            groupId,
            group => group.Open(partition, writer, start),
            (error, message) => new(error, message)
        );
    }

    public Task<GroupReply> WriteAsync(string groupId, SharePartitionId partition, Guid writer, long version, ShareSnapshot changes) =>
        routes.ToCoordinatorAsync(
            groupId,
            group => group.Write(partition, writer, version, changes),
            (error, message) => new(error, message)
        );

    public Task<GroupReply> AddCompletionAsync(
        string groupId,
        SharePartitionId partition,
        Guid writer,
        long offset,
        JobTransaction transaction
    ) =>
        routes.ToCoordinatorAsync(
            groupId,
            group => group.AddCompletion(partition, writer, offset, transaction),
            (error, message) => new(error, message)
        );

    public Task<CompletionList> ListCompletionsAsync(string groupId, SharePartitionId partition, Guid writer) =>
        routes.ToCoordinatorAsync(groupId, group => group.ListCompletions(partition, writer), (error, _) => new(error, null));
}
