using System.Collections.Concurrent;
using StreamCoord.Grains.Brokers;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Connections;

/// <summary>Resolves the login token on an app's grain call to its identity and current permissions. Thread-safe.</summary>
internal sealed class OutsideCallers(
    ClusterSecret secret,
    AuthorizationOptions authorization,
    ZNodeOptions znodes,
    Lazy<ISecurityStore> store,
    IServiceProvider services
)
{
    /// <summary>The cache capacity. A full cache is cleared, and each app's next call costs one HMAC.</summary>
    private const int RememberedMax = 10_000;

    private static readonly TimeSpan LoadLimit = TimeSpan.FromSeconds(10);

    // Caches access by login token. An entry is rebuilt when the ACL snapshot changes.
    private readonly ConcurrentDictionary<string, OutsideAccess> _known = new();
    private readonly Lazy<UserDirectory> _users = new(services.GetRequiredService<UserDirectory>);

    /// <summary>Finds an app's permissions; null if its token is missing or invalid.</summary>
    /// <exception cref="TimeoutException">The ACLs have not been loaded yet.</exception>
    public async ValueTask<OutsideAccess?> FindAsync(string? sealedCaller)
    {
        if (!store.Value.Loaded.IsCompletedSuccessfully)
        {
            await store.Value.Loaded.WaitAsync(LoadLimit);
        }
        return sealedCaller is null ? null : Recall(sealedCaller, store.Value.Current.Acls);
    }

    /// <summary>Whether the app's user was deleted after its login. Its token and its ACLs then no longer count.</summary>
    public bool IsDeleted(OutsideCaller caller) => caller.HasPassword && !_users.Value.Has(caller.Principal.Name);

    private OutsideAccess? Recall(string sealedCaller, AclSet acls)
    {
        if (_known.TryGetValue(sealedCaller, out OutsideAccess? known) && ReferenceEquals(known.Acls, acls))
        {
            return known;
        }
        if ((known?.Caller ?? (secret.TryOpen(sealedCaller) is { } text ? OutsideCaller.TryParse(text) : null)) is not { } caller)
        {
            return null;
        }
        if (!caller.HasPassword)
        {
            caller = caller with { Principal = Principal.TryParse(PreviousRelease.Respell($"{caller.Principal}"))! };
        }
        if (_known.Count >= RememberedMax)
        {
            _known.Clear();
        }
        return _known[sealedCaller] = new OutsideAccess(caller, acls, authorization, znodes.TopicReadable);
    }
}
