namespace StreamCoord.Api.Models;

/// <summary>What a team owns, and its limits. The permissions that follow from it are not stored or listed as ACLs.</summary>
/// <param name="Prefix">How the names of its topics, groups, queues, transactional ids and schema subjects begin.</param>
/// <param name="Subtree">Its top-level znode, such as <c>/shop</c>; null for none.</param>
/// <param name="MaxPartitions">The most partitions of all its topics; null for no limit.</param>
/// <param name="MaxRetentionMs">The longest <c>retention.ms</c> of a topic; null for no limit.</param>
/// <param name="MaxStoredBytes">The size of all its topics, without replicas, at which writes are refused; null for no limit.</param>
public sealed record TeamDefinition(
    string? Prefix,
    string? Subtree = null,
    int? MaxPartitions = null,
    long? MaxRetentionMs = null,
    long? MaxStoredBytes = null
);

/// <summary>A team, whose name is that of its role.</summary>
/// <param name="Members">The users who are assigned the role. A token can claim it too.</param>
public sealed record TeamSummary(string Name, TeamDefinition Definition, IReadOnlyList<string> Members, TeamUse Use)
{
    /// <summary>Its partitions with their limit, for people.</summary>
    public string DescribePartitions() =>
        Amounts.Count(Use.Partitions) + (Definition.MaxPartitions is { } max ? $" of {Amounts.Count(max)}" : "");

    /// <summary>Its stored bytes with their limit, for people.</summary>
    public string DescribeStored() =>
        (Use.Unmeasured > 0 ? "at least " : "")
        + Amounts.Size(Use.StoredBytes)
        + (Definition.MaxStoredBytes is { } max ? $" of {Amounts.Size(max)}" : "")
        + (Use.IsFull ? " (full)" : "");

    /// <summary>Its limit of retention, for people.</summary>
    public string DescribeRetention() => Definition.MaxRetentionMs is { } max ? $"at most {Amounts.Duration(max / 1_000.0)}" : "any";
}

/// <summary>What the topics with a team's prefix use.</summary>
/// <param name="Unmeasured">The partitions whose leader has not reported its log. The stored bytes leave them out.</param>
/// <param name="IsFull">Whether the stored bytes have reached their limit, so that new records are refused.</param>
public sealed record TeamUse(int Topics, int Partitions, long StoredBytes, int Unmeasured, bool IsFull);
