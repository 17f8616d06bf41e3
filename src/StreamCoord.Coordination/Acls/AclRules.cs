using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Acls;

/// <summary>Validates and evaluates ACLs by ZooKeeper's rules. Pure and thread-safe.</summary>
public static class AclRules
{
    /// <summary>The maximum number of entries after <c>auth</c> is expanded: more than fit in a 1 MiB ZooKeeper request.</summary>
    public const int EntriesMax = 65_536;

    private const string UserPrefix = "User:";
    private const ZNodeError Invalid = ZNodeError.InvalidAcl;

    /// <summary>
    /// Returns the ACL to store: removes duplicates and expands <c>auth</c> to the caller's authenticated identities. The caller must not
    /// change <paramref name="entries"/> afterwards.
    /// </summary>
    /// <returns>
    /// <see cref="ZNodeError.InvalidAcl"/> and null if the list is empty, a scheme or id is invalid, <c>auth</c> is used without an
    /// authenticated identity, or the result has more than <see cref="EntriesMax"/> entries.
    /// </returns>
    public static (ZNodeError Error, IReadOnlyList<AclEntry>? Acl) Normalise(
        IReadOnlyList<AclEntry>? entries,
        IReadOnlyList<AuthIdentity> identities
    )
    {
        if (ReferenceEquals(entries, AclEntry.Open) || ReferenceEquals(entries, AclEntry.ReadOnly))
        {
            return (ZNodeError.Ok, entries);
        }
        if (entries is null || entries.Count is 0 or > EntriesMax)
        {
            return (Invalid, null);
        }
        var stored = new List<AclEntry>(entries.Count);
        foreach (AclEntry? entry in entries.Distinct())
        {
            if (entry is null || !TryStore(entry, identities, stored) || stored.Count > EntriesMax)
            {
                return (Invalid, null);
            }
        }
        return (ZNodeError.Ok, Shared(stored));
    }

    /// <summary>
    /// Returns true if the ACL grants any of the wanted permissions to any of the identities. A null or empty ACL grants everything, and a
    /// <c>super</c> identity is always allowed. Allocates only to compare IPv6 addresses.
    /// </summary>
    public static bool Allows(IReadOnlyList<AclEntry>? acl, ZNodePermissions wanted, IReadOnlyList<AuthIdentity> identities)
    {
        if (acl is null || ReferenceEquals(acl, AclEntry.Open) || acl.Count == 0)
        {
            return true;
        }
        for (int i = 0; i < acl.Count; i++)
        {
            AclEntry entry = acl[i];
            if ((entry.Permissions & wanted) != 0 && (IsWorld(entry) || MatchesAny(entry, identities)))
            {
                return true;
            }
        }
        return IsSuper(identities);
    }

    /// <summary>Like <see cref="Allows"/>, but the entries for the world do not count.</summary>
    internal static bool Names(IReadOnlyList<AclEntry> acl, ZNodePermissions wanted, IReadOnlyList<AuthIdentity> identities)
    {
        for (int i = 0; i < acl.Count; i++)
        {
            if ((acl[i].Permissions & wanted) != 0 && MatchesAny(acl[i], identities))
            {
                return true;
            }
        }
        return IsSuper(identities);
    }

    /// <summary>Hides password digests, for callers with READ but not ADMIN permission.</summary>
    public static IReadOnlyList<AclEntry> Mask(IReadOnlyList<AclEntry> acl)
    {
        return acl.Any(HasSecret) ? [.. acl.Select(entry => HasSecret(entry) ? entry with { Id = $"{UserOf(entry.Id)}:x" } : entry)] : acl;

        static bool HasSecret(AclEntry entry) => entry.Scheme == AuthSchemes.Digest && entry.Id.Contains(':');
        static ReadOnlySpan<char> UserOf(string id) => id.AsSpan(0, id.IndexOf(':'));
    }

    private static bool TryStore(AclEntry entry, IReadOnlyList<AuthIdentity> identities, List<AclEntry> stored)
    {
        if (entry.Scheme == AuthSchemes.Auth)
        {
            return TryExpandAuth(entry.Permissions, identities, stored);
        }
        if (entry.Id is null || !IsIdOfScheme(entry))
        {
            return false;
        }
        stored.Add(entry);
        return true;
    }

    private static bool TryExpandAuth(ZNodePermissions permissions, IReadOnlyList<AuthIdentity> identities, List<AclEntry> stored)
    {
        bool hasAny = false;
        for (int i = 0; i < identities.Count; i++)
        {
            if (AuthSchemes.IsProof(identities[i].Scheme))
            {
                stored.Add(new AclEntry(permissions, identities[i].Scheme, identities[i].Id));
                hasAny = true;
            }
        }
        return hasAny;
    }

    private static bool IsIdOfScheme(AclEntry entry) =>
        entry.Scheme switch
        {
            AuthSchemes.World => IsWorld(entry),
            AuthSchemes.Digest => IsDigestId(entry.Id),
            AuthSchemes.Ip => IpRange.TryParse(entry.Id, out _),
            AuthSchemes.X509 or AuthSchemes.Sasl => entry.Id.Length > 0,
            _ => false,
        };

    /// <summary>A digest id has two parts, and the second is not empty. ZooKeeper ignores trailing empty parts.</summary>
    private static bool IsDigestId(string id)
    {
        ReadOnlySpan<char> parts = id.AsSpan().TrimEnd(':');
        return parts.Count(':') == 1;
    }

    private static IReadOnlyList<AclEntry> Shared(List<AclEntry> stored) =>
        stored switch
        {
            [var only] when only == AclEntry.Open[0] => AclEntry.Open,
            [var only] when only == AclEntry.ReadOnly[0] => AclEntry.ReadOnly,
            _ => stored.ToArray(),
        };

    internal static bool IsWorld(AclEntry entry) => entry is { Scheme: AuthSchemes.World, Id: "anyone" };

    private static bool IsSuper(IReadOnlyList<AuthIdentity> identities)
    {
        for (int i = 0; i < identities.Count; i++)
        {
            if (identities[i].Scheme == AuthSchemes.Super)
            {
                return true;
            }
        }
        return false;
    }

    private static bool MatchesAny(AclEntry entry, IReadOnlyList<AuthIdentity> identities)
    {
        for (int i = 0; i < identities.Count; i++)
        {
            if (identities[i].Scheme == entry.Scheme ? Matches(entry, identities[i].Id) : NamesUser(entry, identities[i]))
            {
                return true;
            }
        }
        return false;
    }

    // The entry has an existing scheme, so that older silos and ZooKeeper can store it.
    private static bool NamesUser(AclEntry entry, AuthIdentity identity) =>
        (entry.Scheme, identity.Scheme) is (AuthSchemes.Sasl, AuthSchemes.User)
        && entry.Id.EndsWith(identity.Id, StringComparison.Ordinal)
        && entry.Id.AsSpan(..^identity.Id.Length) is UserPrefix or SubtreeOwners.Prefix;

    private static bool Matches(AclEntry entry, string id) =>
        entry.Scheme switch
        {
            AuthSchemes.Digest or AuthSchemes.X509 or AuthSchemes.Sasl => entry.Id == id,
            AuthSchemes.Ip => IpRange.TryParse(entry.Id, out IpRange range) && range.Contains(id),
            _ => false,
        };
}
