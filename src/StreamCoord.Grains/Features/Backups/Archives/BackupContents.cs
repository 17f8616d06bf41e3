namespace StreamCoord.Grains.Backups;

/// <summary>What reading a complete archive found. Immutable.</summary>
/// <param name="Manifest">The manifest's bytes.</param>
/// <param name="PartitionCount">The number of partitions.</param>
/// <param name="Damage">The first damage; null if all checks passed. A silo can still start on the other records.</param>
/// <param name="NeedsTier">Whether it refers to records in a tier.</param>
internal sealed record BackupContents(ReadOnlyMemory<byte> Manifest, int PartitionCount, string? Damage, bool NeedsTier)
{
    /// <summary>The stored manifest, if the backup is incremental.</summary>
    public BackupManifest? Incremental { get; init; }
}
