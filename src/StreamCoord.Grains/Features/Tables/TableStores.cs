using StreamCoord.Grains.Encryption;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Log.Tiering;
using StreamCoord.Tables;

namespace StreamCoord.Grains.Tables;

/// <summary>
/// Puts tables into the cluster's folder of the tier, under the tier's rules for ownership and backups. A standalone silo without a tier
/// uses its data directory. Thread-safe.
/// </summary>
internal sealed class TableStores(
    LocalTables local,
    ClusterIdentity identity,
    LogManager logs,
    TierPins pins,
    TierSetup? tier = null,
    TierFolder? folder = null,
    IKeySource? keys = null
) : ITableStores
{
    public const string NoTier =
        "In a cluster, tables need a tier. Start all silos with --tier s3://bucket/prefix, or with a directory that they share.";

    private const string InTier = "The table is in a tier. Start the silo with that tier, or delete the table to build it again.";

    private const string OnOtherSilo =
        "The table is in the data directory of a silo that was standalone, which moves it once it runs with a tier. If that directory is "
        + "gone, delete the table to build it again.";

    // A tier's folder always has a '-', before its random part.
    private const string LocalPrefix = "local.";

    // A restored or replaced data directory has another incarnation.
    private readonly string _localOwner = $"{LocalPrefix}{identity.Incarnation.Value:n}";

    private readonly IObjectStore? _tierStore = tier is null ? null : EncryptedObjects.Around(tier.Store, keys);

    public bool HasTier => tier is not null;

    public bool IsAvailable => HasTier || local.IsStandalone;

    public bool MayHaveLocalFiles => local.WasUsed;

    /// <summary>Returns the owner that this cluster writes as, without a check that it may.</summary>
    public async Task<string> FindOwnerAsync() => folder is null ? _localOwner : await folder.FindAsync();

    public async Task<string> RequireOwnerAsync()
    {
        if (folder is null)
        {
            return !local.IsStandalone ? throw new TableException(NoTier)
                : logs.Space.Level >= DiskLevel.Full ? throw new TableException(logs.Space.Describe())
                : _localOwner;
        }
        string owner = await folder.FindAsync();
        await folder.Claim.RequireAsync(Tier.ClaimsOf(owner));
        return owner;
    }

    // Only the silo that began the cluster can have the directory. Another owner's files in it have come with a backup.
    public bool IsOnThisSilo(string owner) => owner == _localOwner || (IsLocal(owner) && local.WasUsed);

    public bool IsOnOtherSilo(string owner) => IsLocal(owner) && !IsOnThisSilo(owner) && !local.IsStandalone;

    public TableFolder Open(string owner, string table) =>
        !IsLocal(owner)
            ? FolderIn(_tierStore ?? throw new TableException(InTier), owner, table)
            // A standalone silo that was restored without the files finds nothing in that folder, and builds the table again.
            : LocalFolderIn(IsOnOtherSilo(owner) ? throw new TableException(OnOtherSilo) : local.Store, owner, table);

    public async Task<DeletionVerdict> JudgeAsync(string owner, long zxid)
    {
        if (IsLocal(owner))
        {
            return !IsOnThisSilo(owner) ? DeletionVerdict.Forget
                : local.IsHeld(zxid) ? DeletionVerdict.Wait
                : DeletionVerdict.Delete;
        }
        if (folder is null)
        {
            return local.IsStandalone ? DeletionVerdict.Forget : DeletionVerdict.Wait;
        }
        if (owner != await folder.FindAsync())
        {
            return DeletionVerdict.Forget;
        }
        if (zxid >= await pins.FindOldestAsync() || await folder.IsHeldAsync(CancellationToken.None))
        {
            return DeletionVerdict.Wait;
        }
        // Also before the reads: without its mount, a directory would seem to have nothing left to delete.
        await folder.Claim.ConfirmAsync(Tier.ClaimsOf(owner));
        return DeletionVerdict.Delete;
    }

    public static TableFolder FolderIn(IObjectStore tier, string owner, string table) => new(tier, $"{owner}/tables/{table}/");

    public static TableFolder LocalFolderIn(IObjectStore directory, string owner, string table) => new(directory, $"{table}.{owner}/");

    public static bool IsLocal(string owner) => owner.StartsWith(LocalPrefix, StringComparison.Ordinal) && !owner.Contains('-');
}
