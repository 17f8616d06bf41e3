namespace StreamCoord.Security;

/// <summary>A Kerberos principal, such as <c>alice@CORP</c> or <c>hbase/node1@CORP</c>.</summary>
public sealed record KerberosName(string Primary, string? Host, string Realm)
{
    /// <summary>Returns null for a name with more than two components, an empty one or an escaped character.</summary>
    public static KerberosName? TryParse(string text) =>
        text.Contains('\\', StringComparison.Ordinal) || text.Split('@') is not [var name, { Length: > 0 } realm]
            ? null
            : name.Split('/') switch
            {
                [{ Length: > 0 } primary] => new(primary, null, realm),
                [{ Length: > 0 } primary, { Length: > 0 } host] => new(primary, host, realm),
                _ => null,
            };

    /// <inheritdoc/>
    public override string ToString() => Host is null ? $"{Primary}@{Realm}" : $"{Primary}/{Host}@{Realm}";
}
