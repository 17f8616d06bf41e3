using StreamCoord.Clocks;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Teams;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>Gives a kept topic a name again. Copies no records: the topic has kept its id, its rows and its logs. Thread-safe.</summary>
/// <remarks>One transaction creates the topic's znodes and changes its record, so a return and a purge never both succeed.</remarks>
internal sealed class TopicReturn(
    TopicStore store,
    DeletedTopicStore deleted,
    DeletionSteps steps,
    TopicPlaces places,
    TeamPartitions teams,
    BrokerSettingsInForce settings,
    TimeProvider time
)
{
    /// <summary>How long the record outlasts the return. Transactions that know the topic by its former name need it.</summary>
    private const long RememberedMs = TimeSpan.MillisecondsPerDay;

    private const long RememberedMsMax = 365 * TimeSpan.MillisecondsPerDay;

    /// <summary>Returns null on success. For the grain of the new name, after the deletion has freed the old one.</summary>
    public async Task<TopicReply?> TryAsync(string id, string name, Dictionary<string, string> overrides)
    {
        DeletedTopic? topic = await deleted.FindLatestAsync(id);
        if (topic is not { IsKept: true } || await places.ReadAsync(topic.TopicId) is not [_, ..] rows)
        {
            return Refuse(topic);
        }
        if ((CheckFree(await store.FindNameAsync(name)) ?? await teams.CheckAsync(name, rows.Count)) is { } refusal)
        {
            await (
                topic.NewName == name
                    ? deleted.TryReplaceAsync(topic with { State = DeletionState.Kept, NewName = null })
                    : Task.CompletedTask
            );
            return refusal;
        }
        bool hasReturned =
            await deleted.TryReplaceAsync(topic with { State = DeletionState.Returning, NewName = name, Overrides = overrides })
                is { } returning
            && await TryCreateAsync(returning, rows);
        return hasReturned ? null : Refuse(await deleted.FindLatestAsync(id));
    }

    /// <summary>Returns the refusal for a name that collides with this topic's, if there is one.</summary>
    public static TopicReply? CheckFree(string? taken) =>
        taken is null ? null : TopicReply.Refused(ErrorCode.TopicAlreadyExists, $"Topic '{taken}' exists already. Choose another name.");

    /// <summary>Explains why a topic cannot return.</summary>
    public static TopicReply Refuse(DeletedTopic? topic) =>
        topic?.State switch
        {
            DeletionState.Returned => TopicReply.Refused(
                ErrorCode.TopicAlreadyExists,
                $"Topic '{topic.Name}' has already returned as '{topic.NewName}'."
            ),
            DeletionState.Returning => TopicReply.Refused(
                ErrorCode.RequestTimedOut,
                $"Topic '{topic.Name}' is already returning as '{topic.NewName}'. Try again."
            ),
            _ => TopicReply.Refused(
                ErrorCode.UnknownTopicOrPartition,
                "No deleted topic has this id, or it was purged. 'streamcoord backups restore --topic' restores one from a backup."
            ),
        };

    /// <summary>Returns how long the record outlasts the return. For so long, compaction keeps all tombstones.</summary>
    public static long FindRememberedMs(IReadOnlyDictionary<string, string> configs) =>
        TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy).Contains("compact", StringComparison.Ordinal)
            ? Math.Clamp(TopicConfigs.Number(configs, TopicConfigs.DeleteRetentionMs), RememberedMs, RememberedMsMax)
            : RememberedMs;

    private async Task<bool> TryCreateAsync(DeletedTopic topic, IReadOnlyList<LeadershipRow> rows)
    {
        // First the offsets: a consumer that found the topic without them would skip or repeat its records.
        await steps.PrepareReturnAsync(topic);
        long rememberedMs = FindRememberedMs(settings.Current.Complete(topic.Configs));
        DeletedTopic returned = topic with { State = DeletionState.Returned, KeepMs = time.Read().AgeMs(topic.DeletedMs) + rememberedMs };
        (ZNodeReply? reply, _) = await teams.AddAsync(topic.NewName!, rows.Count, isForced: false, counting =>
            store.CreateAsync(
                topic.NewName!,
                topic.TopicId,
                [.. rows.Select(row => row.Assignment.Target)],
                topic.Overrides!.UnionBy(topic.Configs, config => config.Key).ToDictionary(),
                [DeletedTopicStore.Replace(returned), .. counting]
            )
        );
        if (reply is not { IsOk: true })
        {
            return false;
        }
        await steps.TryAnnounceAsync(returned with { Version = topic.Version + 1, Zxid = reply.Zxid });
        return true;
    }
}
