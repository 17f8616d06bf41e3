using StreamCoord.Grains.Teams;
using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>
/// This silo's cache of the security znodes, and the snapshot built from it. Thread-safe. The newest read of a znode wins, regardless of
/// the order in which responses arrive.
/// </summary>
internal sealed class SecurityState
{
    // Guards the collections below and writes to _current. _read holds the zxid of the newest read of each path.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Zxid> _read = [];
    private readonly Dictionary<AclPattern, IReadOnlyList<AclRule>> _acls = [];
    private readonly Dictionary<string, UserCredentials> _users = [];
    private readonly Dictionary<string, IReadOnlySet<string>> _roles = [];
    private readonly Dictionary<QuotaEntity, IReadOnlyDictionary<QuotaKind, double>> _quotas = [];
    private readonly Dictionary<string, long> _incarnations = [];
    private readonly HashSet<OwnedRoot> _foreignAcls = [];
    private readonly HashSet<string> _unreadable = [];
    private TeamSet _teams = TeamSet.Empty;
    private long _lastIncarnation;
    private bool _areAclsKnown;
    private SecuritySnapshot _current = SecuritySnapshot.Empty;

    public SecuritySnapshot Current => Volatile.Read(ref _current);

    /// <summary>The paths read so far.</summary>
    public IReadOnlyList<string> Paths
    {
        get
        {
            lock (_gate)
            {
                return [.. _read.Keys];
            }
        }
    }

    /// <summary>The paths whose data does not have the expected format.</summary>
    public IReadOnlyList<string> Unreadable
    {
        get
        {
            lock (_gate)
            {
                return [.. _unreadable];
            }
        }
    }

    /// <summary>Whether a znode's data has the expected format.</summary>
    public static bool CanRead(string path, ReadOnlyMemory<byte>? data) =>
        path == TeamsNode.Path ? TeamsNode.TryRead(data.GetValueOrDefault().Span) is not null
        : SecurityPaths.PatternOf(path) is not null ? AclNode.TryRead(data.GetValueOrDefault().Span) is not null
        : SecurityPaths.EntityOf(path) is null || EntityConfigNode.TryRead(data.GetValueOrDefault().Span) is not null;

    /// <summary>
    /// Records whether a root was created by a client. The ACLs under such a root cannot be trusted, so only super users have access.
    /// </summary>
    public void SetForeign(OwnedRoot root, bool isForeign)
    {
        lock (_gate)
        {
            _ = isForeign && SecurityPaths.AclRoots.Contains(root) ? _foreignAcls.Add(root) : _foreignAcls.Remove(root);
        }
    }

    /// <summary>Applies znode data read at the given zxids. The data is null for a missing or untrusted znode.</summary>
    public void Apply(IEnumerable<(string Path, Zxid At, ReadOnlyMemory<byte>? Data)> nodes)
    {
        lock (_gate)
        {
            List<string> paths = [];
            foreach ((string path, Zxid at, ReadOnlyMemory<byte>? data) in nodes)
            {
                paths.Add(path);
                if (!_read.TryGetValue(path, out Zxid known) || known <= at)
                {
                    _read[path] = at;
                    _ = data is null || CanRead(path, data) ? _unreadable.Remove(path) : _unreadable.Add(path);
                    Apply(path, data);
                }
            }
            // Unknown teams could own any name.
            bool areKnown = _foreignAcls.Count == 0 && !_unreadable.Contains(TeamsNode.Path);
            // Thousands of ACLs are added one after another, and each must not cost a new index of all.
            if (areKnown && _areAclsKnown && paths is [var only] && SecurityPaths.PatternOf(only) is { } pattern)
            {
                Volatile.Write(ref _current, _current with { Acls = _current.Acls.With(pattern, _acls.GetValueOrDefault(pattern) ?? []) });
                return;
            }
            _areAclsKnown = areKnown;
            Volatile.Write(
                ref _current,
                new SecuritySnapshot(
                    new AclSet(areKnown ? _acls : SecurityPaths.DenyAll, _teams) { Roles = _roles.ToDictionary() },
                    new Dictionary<string, UserCredentials>(_users),
                    new QuotaTable(_quotas.ToDictionary())
                )
                {
                    Incarnations = _incarnations.ToDictionary(),
                }
            );
        }
    }

    private void Apply(string path, ReadOnlyMemory<byte>? data)
    {
        if (path == TeamsNode.Path)
        {
            _teams = data is { } json ? TeamsNode.TryRead(json.Span) ?? _teams : TeamSet.Empty;
        }
        else if (SecurityPaths.PatternOf(path) is { } pattern)
        {
            Set(_acls, pattern, data is { } json ? AclNode.TryRead(json.Span) ?? AclNode.Unreadable : null);
        }
        else if (SecurityPaths.EntityOf(path) is { } entity)
        {
            IReadOnlyDictionary<string, string> config = (data is { } json ? EntityConfigNode.TryRead(json.Span) : null)
                ?? new Dictionary<string, string>();
            IReadOnlyDictionary<QuotaKind, double> limits = EntityConfigs.Limits(config);
            Set(_quotas, entity, limits.Count == 0 ? null : limits);
            if (entity is { User: { Length: > 0 } user, ClientId: null })
            {
                Set(_users, user, EntityConfigs.Credentials(config));
                _ = _users.ContainsKey(user) ? _incarnations.TryAdd(user, ++_lastIncarnation) : _incarnations.Remove(user);
                HashSet<string> roles = [.. EntityConfigs.RoleNames(config).Select(name => Role.Prefix + name)];
                Set(_roles, $"{Principal.User(user)}", roles.Count == 0 ? null : roles);
            }
        }
    }

    private static void Set<TKey, TValue>(Dictionary<TKey, TValue> into, TKey key, TValue? value)
        where TKey : notnull
        where TValue : class
    {
        if (value is null)
        {
            into.Remove(key);
        }
        else
        {
            into[key] = value;
        }
    }
}
