namespace StreamCoord.Topics;

/// <summary>The topic configs of tiered storage, and Kafka's rules for their combinations (KIP-405, KIP-950). Pure.</summary>
internal static class TierConfigs
{
    private const long LikeTotal = -2;

    /// <summary>Whether the topic keeps records in the tier.</summary>
    public static bool IsEnabled(IReadOnlyDictionary<string, string>? configs) =>
        configs is not null && IsSet(configs, TopicConfigs.RemoteStorageEnable);

    /// <summary>Whether new records are uploaded.</summary>
    public static bool Uploads(IReadOnlyDictionary<string, string> configs) =>
        IsEnabled(configs) && !IsSet(configs, TopicConfigs.RemoteLogCopyDisable);

    /// <summary>
    /// How long uploaded records stay on the disk; negative for as long as they are retained. Only the tier's copy is compacted, so a
    /// compacted topic always has a limit.
    /// </summary>
    public static long LocalRetentionMs(IReadOnlyDictionary<string, string> configs)
    {
        long setMs = TopicConfigs.Number(configs, TopicConfigs.LocalRetentionMs);
        return Compacts(configs)
            ? Math.Min(setMs < 0 ? TimeSpan.MillisecondsPerHour : setMs, TopicConfigs.Number(configs, TopicConfigs.MaxCompactionLagMs))
            : setMs;
    }

    /// <summary>Returns what is wrong with a change, or null. A new topic has no present configs.</summary>
    public static string? Check(IReadOnlyDictionary<string, string>? present, IReadOnlyDictionary<string, string> wanted)
    {
        if (!IsEnabled(wanted))
        {
            return IsEnabled(present) && !IsSet(wanted, TopicConfigs.RemoteLogDeleteOnDisable)
                ? "Turning tiering off deletes the records that are only in the tier. "
                    + $"Confirm that with {TopicConfigs.RemoteLogDeleteOnDisable}=true, "
                    + $"or only stop the uploads with {TopicConfigs.RemoteLogCopyDisable}=true."
                : null;
        }
        return !Uploads(wanted) && Compacts(wanted)
            ? $"A tiered topic is compacted after its upload, so it cannot set {TopicConfigs.RemoteLogCopyDisable}."
            : CheckLocal(TopicConfigs.LocalRetentionMs, TopicConfigs.RetentionMs)
                ?? CheckLocal(TopicConfigs.LocalRetentionBytes, TopicConfigs.RetentionBytes);

        string? CheckLocal(string localName, string totalName)
        {
            (long local, long total) = (TopicConfigs.Number(wanted, localName), TopicConfigs.Number(wanted, totalName));
            return local == LikeTotal || local == total ? null
                : !Uploads(wanted) ? $"Without uploads, records must stay on the disk. Set {localName} to -2."
                : total >= 0 && (local < 0 || local > total)
                    ? $"{localName} ({local}) must not exceed {totalName} ({total}), which covers both tiers."
                : null;
        }
    }

    private static bool IsSet(IReadOnlyDictionary<string, string> configs, string name) => bool.Parse(TopicConfigs.Value(configs, name));

    private static bool Compacts(IReadOnlyDictionary<string, string> configs) =>
        TopicConfigDefinition.SplitWords(TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy)).Contains("compact");
}
