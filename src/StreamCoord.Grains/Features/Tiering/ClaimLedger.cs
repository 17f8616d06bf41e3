using System.Collections.Immutable;
using System.Text.Json;
using StreamCoord.Log.Tiering;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tiering;

/// <summary>Stores the cluster's claims on the tier and on the backup target in one znode. Thread-safe.</summary>
internal sealed class ClaimLedger(
    TierTree tree,
    ClusterIdentity identity,
    DirectoryBirth birth,
    SiloDirectories directories,
    TimeProvider time
) : IClaimLedger
{
    private const string Path = "/streamcoord/claims";

    /// <summary>Returns this silo's claim on a part of a store.</summary>
    /// <param name="store">The store.</param>
    /// <param name="subject">Names the part.</param>
    /// <param name="findUse">Returns a time at which the cluster used the part in an earlier run, or null.</param>
    /// <param name="refusesOlderStore">See <see cref="StoreClaim.RefusesOlderStore"/>.</param>
    public StoreClaim ClaimOn(IObjectStore store, string subject, Func<Task<DateTimeOffset?>> findUse, bool refusesOlderStore = false) =>
        new(store, this, time, subject, $"node {identity.NodeId} on {Environment.MachineName}, process {Environment.ProcessId}")
        {
            RefusesOlderStore = refusesOlderStore,
            PredatesDirectory = async () => await findUse() < birth.OfCluster,
        };

    public async Task<Claims> ReadAsync() => (await ReadWithBirthAsync()).Claims;

    /// <summary>
    /// Lets the other silos use the claims that this one made while it was standalone. They cannot tell whether its directory is a copy.
    /// </summary>
    public async Task ShareAsync()
    {
        while (!birth.IsStandalone && await ReadWithBirthAsync() is (var claims, { } recorded) && recorded == birth.Time)
        {
            await TryWriteAsync(claims with { Version = claims.Version + 1 });
        }
    }

    // A znode's version counts the writes after the first.
    public async Task<bool> TryWriteAsync(Claims claims)
    {
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(
            new Content(claims.NewestByRun, claims.Stored, birth.OfCluster, claims.Replacing.IsEmpty ? null : claims.Replacing),
            JsonSerializerOptions.Web
        );
        WriteOperation write =
            claims.Version == 1 ? new CreateOperation(Path, data, AclEntry.ReadOnly) : new SetDataOperation(Path, data, claims.Version - 2);
        bool isWritten = (await tree.RequestAsync(write, ZNodeError.NodeExists, ZNodeError.BadVersion)).IsOk;
        // A copy has now dropped the original's claims, and must know its own.
        await (isWritten && await directories.IsForeignAsync() ? directories.AcceptAsync() : Task.CompletedTask);
        return isWritten;
    }

    private async Task<(Claims Claims, DateTimeOffset? Birth)> ReadWithBirthAsync()
    {
        await tree.SyncAsync();
        // Read first, because a copy is accepted only after it has dropped the original's claims.
        bool isForeign = await directories.IsForeignAsync();
        if (await tree.FindAsync(Path) is not { Data: { } data, Stat: { } stat })
        {
            return (Claims.None, null);
        }
        Content stored = JsonSerializer.Deserialize<Content>(data.Span, JsonSerializerOptions.Web)!;
        // A copy that starts first knows all of the original's claims, but did not make them.
        bool isCopy = isForeign || ((stored.Birth, birth.Time) is ({ } recorded, { } own) && recorded != own);
        var claims = new Claims(stat.Version + 1, isCopy ? Claims.None.NewestByRun : stored.Runs)
        {
            Stored = stored.Tier,
            Replacing = stored.Replacing ?? Claims.None.Replacing,
        };
        return (claims, stored.Birth);
    }

    private sealed record Content(
        ImmutableDictionary<string, int> Runs,
        StoredClaim? Tier,
        DateTimeOffset? Birth,
        ImmutableDictionary<string, int>? Replacing
    );
}
