using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.EventSourcing.Journals;

/// <summary>Creates a provider's topic, and checks that it keeps every event. Safe for concurrent use.</summary>
internal sealed class EventTopic(StreamCoordClient client, EventSourcingOptions options)
{
    /// <summary>The size limit of one atomic write.</summary>
    public const int WriteBytesMax = 1_024 * 1_024;

    // Activations after this time check the configuration again.
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(5);

    private static readonly Dictionary<string, string> Configs = new()
    {
        [TopicConfigs.KeyIndex] = "true",
        [TopicConfigs.CleanupPolicy] = "delete",
        [TopicConfigs.RetentionMs] = "-1",
        [TopicConfigs.RetentionBytes] = "-1",
    };

    // Guards the latest check and the timestamp of its start.
    private readonly Lock _gate = new();
    private Task<(TopicId, int)>? _check;
    private long _checkedAt;

    /// <summary>Returns the topic's id, and the size limit of a write in bytes.</summary>
    /// <param name="refreshes">Whether to check again even if the last check is recent.</param>
    /// <exception cref="StreamCoordException">The topic is unsuitable, or cannot be created or described.</exception>
    public Task<(TopicId TopicId, int WriteBytesMax)> EnsureAsync(bool refreshes = false)
    {
        lock (_gate)
        {
            if (
                refreshes
                || _check is null or { HasFailed: true }
                || (_check.IsCompleted && client.Time.GetElapsedTime(_checkedAt) > AgeMax)
            )
            {
                (_check, _checkedAt) = (Task.Run(CheckAsync), client.Time.GetTimestamp());
            }
            return _check;
        }
    }

    private async Task<(TopicId, int)> CheckAsync()
    {
        await client.Topics.EnsureAsync(options.Topic, options.PartitionCount, Configs, CancellationToken.None);
        TopicReply reply = await client.Topics.RequireAsync(options.Topic);
        IReadOnlyDictionary<string, string> configs = reply.EffectiveConfigs ?? reply.Topic!.Configs;
        return FindProblem(configs, reply.Topic!.Partitions.Count) is { } problem
            ? throw new StreamCoordException(ErrorCode.InvalidConfig, problem)
            : (
                reply.Topic.TopicId,
                (int)Math.Min(WriteBytesMax, TopicConfigs.Number(configs, TopicConfigs.MaxMessageBytes) - BatchLayout.HeaderSizeBytes)
            );
    }

    private string? FindProblem(IReadOnlyDictionary<string, string> configs, int partitionCount)
    {
        return !TopicConfigs.HasKeyIndex(configs) ? TopicConfigs.DescribeMissingKeyIndex(options.Topic)
            : TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy).Contains("compact", StringComparison.Ordinal)
                ? Loses(TopicConfigs.CleanupPolicy, "delete")
            : TopicConfigs.Number(configs, TopicConfigs.RetentionMs) >= 0 ? Loses(TopicConfigs.RetentionMs, "-1")
            : TopicConfigs.Number(configs, TopicConfigs.RetentionBytes) >= 0 ? Loses(TopicConfigs.RetentionBytes, "-1")
            : bool.Parse(TopicConfigs.Value(configs, TopicConfigs.DeletesFinished)) ? Loses(TopicConfigs.DeletesFinished, "false")
            : partitionCount < options.PartitionCount
                ? $"The topic '{options.Topic}' has {partitionCount} partitions, but {nameof(EventSourcingOptions)}."
                    + $"{nameof(options.PartitionCount)} is {options.PartitionCount}. Add partitions, or lower the option."
            : null;

        string Loses(string name, string safe) =>
            $"The topic '{options.Topic}' would lose events, because it has {name}={TopicConfigs.Value(configs, name)}. "
            + $"Set {name}={safe} on it.";
    }
}
