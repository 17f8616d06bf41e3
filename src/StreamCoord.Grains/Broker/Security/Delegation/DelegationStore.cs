using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Security;

/// <summary>
/// Stores each delegation token in a znode that only the service can read, and caches all of them. A completed write is durable, and in
/// this silo's cache. One per silo; thread-safe.
/// </summary>
internal sealed class DelegationStore : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    /// <summary>Silos of every version let only the service write below this parent, so no client can plant a token.</summary>
    public const string Root = "/streamcoord/delegation-tokens";

    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(5);

    private readonly ConfigFolder _folder;
    private readonly TreeFollowing _parts;
    private readonly ConcurrentDictionary<string, DelegationToken> _cached = new();

    public DelegationStore(TreeFollowing parts, ILogger<DelegationStore> logger)
    {
        _parts = parts;
        _folder = new ConfigFolder(Root, OwnedRoots.Secret, Check, parts, logger) { RootAcl = OwnedRoots.Secret };
        _folder.Changed += OnChanged;
    }

    /// <summary>The tokens that this silo knows of, by id.</summary>
    public IReadOnlyDictionary<string, DelegationToken> Cached => _cached;

    /// <summary>Returns all tokens, including every one whose creation has completed on any silo.</summary>
    public async Task<IReadOnlyList<DelegationToken>> ListAsync()
    {
        await SyncAsync();
        IReadOnlyList<string> ids = await _folder.ListAsync();
        foreach (string id in ids.Where(id => !_cached.ContainsKey(id)))
        {
            await _folder.RefreshAsync(id);
        }
        return [.. ids.Select(id => _cached.GetValueOrDefault(id)).OfType<DelegationToken>()];
    }

    /// <summary>Reads the latest state of a token, and the version with which to change it.</summary>
    public async Task<(DelegationToken? Token, ZNodeVersion Version)> ReadAsync(string id)
    {
        if (!DelegationToken.IsId(id))
        {
            return (null, ZNodeVersion.Missing);
        }
        await SyncAsync();
        await _folder.RefreshAsync(id);
        (IReadOnlyDictionary<string, string> values, ZNodeVersion version) = await _folder.ReadAsync(id);
        return (Parse(id, values), version);
    }

    /// <summary>Returns false and changes nothing if the version does not match.</summary>
    public Task<bool> TryWriteAsync(DelegationToken token, ZNodeVersion version) =>
        _folder.TryWriteAsync(token.Id, DelegationNode.Write(token), version);

    /// <inheritdoc cref="TryWriteAsync"/>
    public Task<bool> TryDeleteAsync(string id, ZNodeVersion version) =>
        _folder.TryWriteAsync(id, new Dictionary<string, string>(), version);

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) => _folder.Participate(lifecycle, nameof(DelegationStore));

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private static string? Check(IReadOnlyDictionary<string, string> values) =>
        DelegationNode.TryRead(values) is null ? "It is not a delegation token. A znode super user can delete it." : null;

    private static DelegationToken? Parse(string id, IReadOnlyDictionary<string, string> values) =>
        DelegationNode.TryRead(values) is { } token && token.Id == id ? token : null;

    private async Task SyncAsync()
    {
        try
        {
            await _parts.Tree.SyncAsync().WaitAsync(SyncTimeout, _parts.Time);
        }
        catch (TimeoutException)
        {
            throw new CoordinationUnavailableException($"The znode tree has not responded within {SyncTimeout.TotalSeconds} s.");
        }
    }

    private void OnChanged(string id)
    {
        if (Parse(id, _folder.Find(id)) is { } token)
        {
            _cached[id] = token;
        }
        else
        {
            _cached.TryRemove(id, out _);
        }
    }
}
