using System.Runtime.CompilerServices;
using System.Text.Json;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tiering;

/// <summary>Stores the <see cref="KnownDirectories"/> of a cluster in a znode. A standalone silo has none. Thread-safe.</summary>
internal sealed class SiloDirectories(TierTree tree, ClusterIdentity identity, DirectoryBirth birth, TimeProvider time)
{
    private const string Path = "/streamcoord/directories";

    // Every silo looks at the directories within a few seconds. One that has not done so by then is down.
    private static readonly TimeSpan DecisionPatience = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan DecisionPause = TimeSpan.FromMilliseconds(250);

    // When this silo first saw the present copies, or null if there are none.
    private volatile StrongBox<long>? _copiesSeenAt;
    private volatile bool _isCopy;

    /// <summary>Records this silo's directory, and accepts those of other silos if it is an original.</summary>
    public Task RefreshAsync() => ChangeAsync(known => known);

    /// <summary>
    /// Whether the cluster is a copy that must not use the original's claims. A silo that has moved alone waits for another to accept it.
    /// </summary>
    public async Task<bool> IsForeignAsync()
    {
        while (await ChangeAsync(known => known))
        {
            if (_isCopy)
            {
                return true;
            }
            await Task.Delay(DecisionPause, time);
        }
        return false;
    }

    /// <summary>Lets the copies count as originals. Returns whether there were any.</summary>
    public Task<bool> AcceptAsync() => ChangeAsync(known => known.Accept());

    // Returns whether the cluster was a copy before the change.
    private async Task<bool> ChangeAsync(Func<KnownDirectories, KnownDirectories> change)
    {
        if (birth is not { IsStandalone: false, Time: { } bornAt })
        {
            return false;
        }
        while (true)
        {
            ZNodeReply? found = await tree.FindAsync(Path);
            KnownDirectories stored = found?.Data is { } data
                ? JsonSerializer.Deserialize<KnownDirectories>(data.Span, JsonSerializerOptions.Web)!
                : KnownDirectories.None;
            KnownDirectories seen = stored.Advance(identity.NodeId, identity.Incarnation.Value, bornAt);
            KnownDirectories next = change(seen);
            if (next == stored || await TryWriteAsync(next, found?.Stat?.Version))
            {
                StrongBox<long>? seenAt = _copiesSeenAt = next.HasCopies ? _copiesSeenAt ?? new(time.GetTimestamp()) : null;
                _isCopy = seenAt is not null && (!next.IsUndecided || time.GetElapsedTime(seenAt.Value) >= DecisionPatience);
                return seen.HasCopies;
            }
            await tree.SyncAsync();
        }
    }

    private async Task<bool> TryWriteAsync(KnownDirectories known, int? version)
    {
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(known, JsonSerializerOptions.Web);
        WriteOperation write = version is { } read
            ? new SetDataOperation(Path, data, read)
            : new CreateOperation(Path, data, AclEntry.ReadOnly);
        return (await tree.RequestAsync(write, ZNodeError.NodeExists, ZNodeError.BadVersion)).IsOk;
    }
}
