using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.ZNodes;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>
/// Finds and caches the holders of topic fencing locks. The holder is the lowest sequential child of the lock path, as in the lock and
/// election recipes of kazoo and Curator. One per silo; thread-safe.
/// </summary>
internal sealed class FenceHolders(IServiceProvider services)
{
    private const int CounterDigits = 10;

    private readonly ConcurrentDictionary<string, FenceHolder> _known = new();

    // Resolved lazily, because the tree depends on the log services.
    private readonly Lazy<CoordinationService> _tree = new(services.GetRequiredService<CoordinationService>);

    /// <summary>False while this silo's tree may lack the expiry of a holder's session.</summary>
    public bool IsCurrent => _tree.Value.IsServing;

    /// <summary>Returns the cached holder, or null if the cache entry is missing or older than this silo's tree.</summary>
    public FenceHolder? TryFind(string path) =>
        _known.TryGetValue(path, out FenceHolder? holder) && holder.AsOf == FindChange(path) ? holder : null;

    /// <summary>Reads a lock's holder from this silo's tree.</summary>
    /// <exception cref="CoordinationUnavailableException">The tree cannot be read.</exception>
    public async Task<FenceHolder> ReadAsync(string path)
    {
        while (true)
        {
            ZNodeReply line = await RequestAsync(new GetChildrenOperation(path));
            string? first = line.Names?.Where(IsPlace).MinBy(name => name[^CounterDigits..], StringComparer.Ordinal);
            ZNodeReply? place = first is null ? null : await RequestAsync(new GetDataOperation($"{path}/{first}"));
            if (place is { IsOk: false })
            {
                continue; // The holder's znode was just deleted.
            }
            return _known[path] = new FenceHolder(
                line.Stat?.Pzxid ?? Zxid.Zero,
                place?.Stat?.Czxid ?? Zxid.Zero,
                Encoding.UTF8.GetString((place?.Data ?? default).Span)
            );
        }
    }

    /// <summary>Waits until this silo's tree has everything committed before the call.</summary>
    public Task SyncAsync() => _tree.Value.SyncAsync();

    private static bool IsPlace(string name) =>
        name.Length > CounterDigits && !name.AsSpan(name.Length - CounterDigits).ContainsAnyExceptInRange('0', '9');

    private Zxid FindChange(string path)
    {
        lock (_tree.Value.Tree.Gate)
        {
            return _tree.Value.Tree.FindStat(path)?.Pzxid ?? Zxid.Zero;
        }
    }

    private async Task<ZNodeReply> RequestAsync(ReadOperation operation)
    {
        ZNodeReply reply = await _tree.Value.RequestAsync(ZNodeCaller.Service, operation);
        return reply.IsOk || reply.Error == ZNodeError.NoNode
            ? reply
            : throw new CoordinationUnavailableException(reply.Message ?? reply.Error.ToString());
    }
}
