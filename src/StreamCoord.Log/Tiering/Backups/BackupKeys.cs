using System.Globalization;

namespace StreamCoord.Log.Tiering;

/// <summary>Makes the keys of one backup's objects. Each has the backup's number, so no earlier backup can need it. Immutable.</summary>
/// <param name="Folder">The folder of the cluster's series of backups.</param>
/// <param name="Number">The backup's number.</param>
public sealed record BackupKeys(string Folder, long Number)
{
    /// <summary>Returns the number of the backup that has uploaded an object, or null for any other key.</summary>
    public static long? NumberOf(string key) =>
        TierKeys.TryParse(key)?.Generation
        ?? (
            key.Split('/') is [_, "files", var name]
            && name.Split('-') is [var digits, _]
            && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
                ? number
                : null
        );

    /// <summary>Returns the partition whose records or pages an object has, or null.</summary>
    public static TierPartition? PartitionOf(string key) => TierKeys.TryParse(key)?.Partition;

    /// <summary>Returns the key of an object that belongs to no partition.</summary>
    public string OfFile(Guid id, string kind) => $"{Folder}/files/{Number}-{id:n}.{kind}";

    internal string Of(TierPartition partition, long from, Guid id, string kind) =>
        TierKeys.Of(Folder, partition, from, Number, 0, id, kind);
}
