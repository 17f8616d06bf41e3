using StreamCoord.Events;
using StreamCoord.Grains.Groups;
using StreamCoord.Groups;
using StreamCoord.Security;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Decides whether a topic can take dead letters. They are written without a user's rights, so the topic must consent. Thread-safe.
/// </summary>
internal sealed class DeadLetterTopics(GroupOptions options, GroupConfigStore configs, IGrainFactory grains, ISecurityStore security)
    : IGroupConfigRule
{
    public async Task<string?> CheckAsync(string groupId, IReadOnlyList<ConfigChange> changes, IReadOnlyDictionary<string, string> changed)
    {
        if (
            changes.All(change => change.Name != ShareConfigs.DeadLetterTopic)
            || configs.Definitions.Shares.Read(changed).DeadLetterTopic is not { } name
        )
        {
            return null;
        }
        return (await grains.GetGrain<IShareGroupGrain>(groupId).DescribeProgress()).Partitions.Any(read => read.Partition.Topic == name)
            ? $"Group '{groupId}' reads '{name}', so its dead letters need another topic."
            : CheckTeam(groupId, name)
                ?? Check(name, await grains.GetGrain<ITopicGrain>(name).Describe())
                ?? await FindLeftBehindAsync(groupId, name);
    }

    /// <summary>The topic that a group without one gets for its dead letters.</summary>
    public string DefaultOf(string groupId) =>
        QueueDefinition.FitTopic((options.Shares.DeadLetterPrefix.TrimEnd('*') is [_, ..] prefix ? prefix : "dlq.") + groupId);

    /// <summary>
    /// A client can start a share group without configuring it. When the first job of such a group fails, this gives it the dead letters
    /// of a queue, and changes nothing else. Can be repeated, also by several silos at once.
    /// </summary>
    /// <exception cref="ShareException">A step failed.</exception>
    public async Task ProvideAsync(string groupId, string jobTopic)
    {
        Origin.Current = new("dead-letters", "unknown", "internal");
        KeyValuePair<string, string> named = new(ShareConfigs.DeadLetterTopic, DefaultOf(groupId));
        var queue = new QueueDefinition(groupId, jobTopic) { Configs = new Dictionary<string, string>([named]) };
        GroupReply created = await QueueSetup.CreateLetterTopicAsync(
            grains,
            queue,
            await grains.GetGrain<ITopicGrain>(jobTopic).Describe()
        );
        ShareException.ThrowIfFailed(created.Error, created.Message);
        // The reader comes first, so that retention waits for every letter.
        await SetMissingAsync(
            ShareIds.LetterReaderOf(groupId),
            new(ShareConfigs.OffsetReset, "earliest"),
            new(ShareConfigs.RetentionWaits, "true")
        );
        await SetMissingAsync(groupId, new(named.Key, named.Value), new(ShareConfigs.CopiesRecords, "true"));
    }

    /// <summary>Returns the partition for the dead letters of a partition.</summary>
    /// <exception cref="ShareException">The topic cannot take them.</exception>
    public async Task<TopicPartition> FindAsync(string groupId, string name, int source)
    {
        ITopicGrain topic = grains.GetGrain<ITopicGrain>(name);
        TopicReply reply = await topic.Describe();
        if ((CheckTeam(groupId, name) ?? Check(name, reply)) is { } problem)
        {
            throw new ShareException(ErrorCode.InvalidConfig, problem);
        }
        if (reply.Topic is null)
        {
            reply = await topic.Create(
                new(
                    null,
                    null,
                    new Dictionary<string, string> { [TopicConfigs.AcceptsDeadLetters] = "true", [TopicConfigs.CleanupPolicy] = "delete" },
                    ValidateOnly: false
                )
            );
            ShareException.ThrowIfFailed(reply.Error, reply.Message);
        }
        return new(name, source % reply.Topic!.Partitions.Count);
    }

    private async Task SetMissingAsync(string groupId, params ConfigChange[] wanted)
    {
        IGroupConfigGrain group = grains.GetGrain<IGroupConfigGrain>(groupId);
        GroupConfigReply reply = await group.Describe();
        if (reply.Error == ErrorCode.None && Array.FindAll(wanted, each => !reply.Configs.ContainsKey(each.Name)) is [_, ..] missing)
        {
            reply = await GroupChanges.AlterAsync(group, missing, call => call());
        }
        ShareException.ThrowIfFailed(reply.Error, reply.Message);
        await configs.SyncAsync(groupId);
    }

    // Only the letters in the configured topic can be listed, put back and purged.
    private async Task<string?> FindLeftBehindAsync(string groupId, string name)
    {
        string reader = ShareIds.LetterReaderOf(groupId);
        if (!configs.SettingsOf(reader).DelaysRetention || configs.SettingsOf(groupId).DeadLetterTopic is not { } old || old == name)
        {
            return null;
        }
        ShareProgressReply letters = await grains.GetGrain<IShareGroupGrain>(reader).DescribeProgress();
        return letters.Partitions.Any(each => each.Partition.Topic == old && each.Depth > 0)
            ? $"Queue '{groupId}' has dead letters in '{old}'. Redrive or purge them before you change the topic."
            : null;
    }

    // Otherwise one team could put records into another's topic, or store them outside its own limits.
    private string? CheckTeam(string groupId, string name)
    {
        TeamSet teams = security.Current.Acls.Teams;
        (Team? ofGroup, Team? ofTopic) = (teams.OfGroup(groupId), teams.OfTopic(name));
        return ofGroup == ofTopic ? null
            : ofTopic is not null
                ? $"Topic '{name}' belongs to the team '{ofTopic.Name}', and group '{groupId}' does not. Use another topic."
            : name == DefaultOf(groupId) ? null
            : $"Group '{groupId}' belongs to the team '{ofGroup!.Name}', so its dead letters need a topic such as '{DefaultOf(groupId)}'.";
    }

    private string? Check(string name, TopicReply reply) =>
        (reply.EffectiveConfigs ?? reply.Topic?.Configs) switch
        {
            _ when !name.StartsWith(options.Shares.DeadLetterPrefix.TrimEnd('*'), StringComparison.Ordinal) =>
                $"The name of a dead letter topic must begin with '{options.Shares.DeadLetterPrefix}' (Shares:DeadLetterPrefix).",
            null when reply.Error != ErrorCode.UnknownTopicOrPartition => reply.Message ?? reply.Error.WireName(),
            null => options.Shares.CreatesDeadLetterTopics
                ? null
                : $"There is no topic '{name}'. Create it with {TopicConfigs.AcceptsDeadLetters}=true.",
            var configs when configs.GetValueOrDefault(TopicConfigs.AcceptsDeadLetters) != "true" =>
                $"Topic '{name}' does not accept dead letters. Set its {TopicConfigs.AcceptsDeadLetters} to true.",
            var configs when configs.GetValueOrDefault(TopicConfigs.CleanupPolicy, "").Contains("compact", StringComparison.Ordinal) =>
                $"Topic '{name}' is compacted, which would delete dead letters. Use another topic.",
            _ => null,
        };
}
