using System.Globalization;

namespace StreamCoord.Log.Tiering;

/// <summary>A partition in the tier. Its text is the name of its folder.</summary>
public readonly record struct TierPartition(TopicId TopicId, int Partition)
{
    /// <summary>Returns null for any other text.</summary>
    public static TierPartition? TryParse(string text) =>
        text.Split('-') is [var topic, var number]
        && Guid.TryParseExact(topic, "N", out Guid id)
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            ? new(new(id), partition)
            : null;

    /// <summary>Returns the start of the keys of its objects in a cluster's folder.</summary>
    public string FolderIn(string owner) => $"{TierKeys.Partitions(owner)}{this}/";

    /// <inheritdoc/>
    public override string ToString() => $"{TopicId}-{Partition}";
}

/// <summary>The keys of objects. Each names the writer and its attempt, which says whether it can still be committed. Pure.</summary>
internal static class TierKeys
{
    public static string Partitions(string owner) => $"{owner}/partitions/";

    public static string Trash(string owner) => $"{owner}/trash/";

    public static string Of(string owner, TierPartition partition, long from, long generation, long attempt, Guid id, string kind) =>
        $"{partition.FolderIn(owner)}{from:D20}-{generation}-{attempt}-{id.ToString("n")[..8]}.{kind}";

    public static string OwnerOf(string key) => key[..key.IndexOf('/', StringComparison.Ordinal)];

    /// <summary>Returns null for a key that no writer made.</summary>
    public static (TierPartition Partition, long Generation, long Attempt)? TryParse(string key) =>
        key.Split('/') is [_, "partitions", var folder, var name]
        && TierPartition.TryParse(folder) is { } partition
        && name.Split('-') is [_, var first, var second, _]
        && long.TryParse(first, CultureInfo.InvariantCulture, out long generation)
        && long.TryParse(second, CultureInfo.InvariantCulture, out long attempt)
            ? (partition, generation, attempt)
            : null;
}
