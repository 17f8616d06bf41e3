using StreamCoord.Protocol.Kafka;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;

/// <summary>One value in which the silo's response differs from Kafka's.</summary>
/// <param name="Request">The request that both got.</param>
/// <param name="Version">Its version.</param>
/// <param name="Path">The field, such as Topics.Partitions.ErrorCode, or one of the constants.</param>
/// <param name="Kafka">Kafka's value.</param>
/// <param name="Ours">The silo's value.</param>
internal sealed record Difference(IKafkaBody Request, short Version, string Path, string Kafka, string Ours)
{
    /// <summary>The path for whether a response came at once, after the request's wait, or after a later request.</summary>
    public const string Timing = "(timing)";

    /// <summary>The path for whether there was a response, or the connection was closed.</summary>
    public const string Outcome = "(outcome)";

    /// <summary>The path for a version that only the silo serves.</summary>
    public const string Served = "(served)";

    /// <summary>The value for a list's entry that only the other broker has.</summary>
    public const string Absent = "absent";

    /// <summary>Whether both brokers report the same error for the entry that has the field.</summary>
    public bool IsBesideError { get; init; }

    /// <summary>Whether a list in the request names an entry twice.</summary>
    public bool RequestRepeats { get; init; }

    /// <summary>Whether the request followed records that were acknowledged before their flush.</summary>
    public bool IsBeforeFlush { get; init; }

    /// <summary>Whether an earlier request of the sequence has rejected a share group's records.</summary>
    public bool FollowsRejection { get; init; }

    /// <summary>Whether the request ends its sequence, and so may be one that the generator otherwise avoids.</summary>
    public bool IsLast { get; init; }

    /// <summary>Kafka's whole response, if both have answered.</summary>
    public IKafkaBody? KafkasResponse { get; init; }

    /// <summary>The structure in the silo's response that has the field.</summary>
    public object? OurEntry { get; init; }

    /// <summary>The keys of the entries that lead to the field, such as 't0' 2.</summary>
    public string Place { get; init; } = "";

    public string Api => Request.GetType().Name[..^"Request".Length];

    /// <summary>Equal for differences that probably have one cause.</summary>
    public string Kind => Path.EndsWith("ErrorCode", StringComparison.Ordinal) ? $"{Api} {Path} {Kafka} {Ours}" : $"{Api} {Path}";

    public override string ToString() => $"{Api} v{Version} {Path} at [{Place.Trim()}]: Kafka {Kafka}, StreamCoord {Ours}";
}
