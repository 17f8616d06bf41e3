namespace StreamCoord.Security;

/// <summary>A snapshot of all quotas. Immutable.</summary>
/// <param name="limits">The limits of each entity.</param>
public sealed class QuotaTable(IReadOnlyDictionary<QuotaEntity, IReadOnlyDictionary<QuotaKind, double>> limits)
{
    // The entities of addresses, which can be stored in any notation, by the notation of the gateways.
    private readonly Dictionary<string, QuotaEntity> _addresses = limits
        .Keys.GroupBy(entity => AddressRange.TryParse(entity.Ip)?.Address)
        .Where(same => same.Key is not null)
        .ToDictionary(same => same.Key!, same => same.MinBy(entity => (entity.Ip != same.Key, entity.Ip))!);

    /// <summary>Whether a quota names a role, as the user <c>Role:name</c>.</summary>
    public bool HasRoles { get; } = limits.Keys.Any(entity => entity.User?.StartsWith(Role.Prefix, StringComparison.Ordinal) == true);

    /// <summary>The empty table.</summary>
    public static QuotaTable Empty { get; } = new(new Dictionary<QuotaEntity, IReadOnlyDictionary<QuotaKind, double>>());

    /// <summary>Whether no quotas are set.</summary>
    public bool IsEmpty => limits.Count == 0;

    /// <summary>All entities that have a quota.</summary>
    public IReadOnlyDictionary<QuotaEntity, IReadOnlyDictionary<QuotaKind, double>> All => limits;

    /// <summary>
    /// Finds the most specific quota, in Kafka's order: user and client id, user, default user, client id alone. At each level a name takes
    /// precedence over the default. The user's roles come before the default user, and among them the lowest limit applies.
    /// </summary>
    /// <returns>
    /// The limit and the entity that shares it, or null if there is none. A user's clients share a user quota; all users share a client id
    /// quota, and a role's users share the role's.
    /// </returns>
    public (double Limit, QuotaEntity Sharing)? Find(QuotaKind kind, string user, string clientId, in Requester requester = default)
    {
        const string Default = QuotaEntity.Default;
        return FindOwn(kind, user, clientId)
            ?? FindLowest(kind, requester.Claimed, clientId, FindLowest(kind, requester.Assigned, clientId, null))
            ?? Look(kind, new(Default, clientId), new(user, clientId))
            ?? Look(kind, new(Default, Default), new(user, clientId))
            ?? Look(kind, new(Default, null), new(user, null))
            ?? Look(kind, new(null, clientId), new(null, clientId))
            ?? Look(kind, new(null, Default), new(null, clientId));
    }

    /// <summary>Finds the quota of an address, which is never shared; null if there is none.</summary>
    public (double Limit, QuotaEntity Sharing)? Find(QuotaKind kind, string ip) =>
        Look(kind, _addresses.GetValueOrDefault(ip) ?? new(null, null, ip), new(null, null, ip))
        ?? Look(kind, new(null, null, QuotaEntity.Default), new(null, null, ip));

    private (double Limit, QuotaEntity Sharing)? FindOwn(QuotaKind kind, string user, string clientId) =>
        Look(kind, new(user, clientId), new(user, clientId))
        ?? Look(kind, new(user, QuotaEntity.Default), new(user, clientId))
        ?? Look(kind, new(user, null), new(user, null));

    // Among equal limits the name decides, so that a user always counts for the same role.
    private (double Limit, QuotaEntity Sharing)? FindLowest(
        QuotaKind kind,
        IEnumerable<string>? roles,
        string clientId,
        (double Limit, QuotaEntity Sharing)? lowest
    )
    {
        foreach (string role in roles ?? [])
        {
            if (
                FindOwn(kind, role, clientId) is { } found
                && (
                    lowest is not { } other
                    || found.Limit < other.Limit
                    || (found.Limit == other.Limit && string.CompareOrdinal(role, other.Sharing.User) < 0)
                )
            )
            {
                lowest = found;
            }
        }
        return lowest;
    }

    private (double Limit, QuotaEntity Sharing)? Look(QuotaKind kind, QuotaEntity entity, QuotaEntity sharing) =>
        limits.TryGetValue(entity, out IReadOnlyDictionary<QuotaKind, double>? own) && own.TryGetValue(kind, out double limit)
            ? (limit, sharing)
            : null;
}
