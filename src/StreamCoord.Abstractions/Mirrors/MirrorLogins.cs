namespace StreamCoord.Mirrors;

/// <summary>
/// A login with GSSAPI. It has the keys themselves and names no file, so that a caller cannot borrow an identity of the silo.
/// <c>ToString</c> reveals no secret.
/// </summary>
/// <param name="Keytab">The content of a keytab, in Base64.</param>
/// <param name="Principal">The client. Null if the keytab has only one.</param>
/// <param name="Service">The first component of the brokers' principals. Null for kafka.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorKerberos")]
public sealed record MirrorKerberos(
    [property: Id(0)] string Keytab,
    [property: Id(1)] string? Principal = null,
    [property: Id(2)] string? Service = null
)
{
    /// <summary>The size of the largest keytab. A key takes about 100 bytes, so this is enough for hundreds.</summary>
    public const int KeytabBytesMax = 64 * 1024;

    /// <inheritdoc/>
    public override string ToString() => Principal ?? "";
}

/// <summary>A login with OAUTHBEARER, whose tokens are granted for client credentials. <c>ToString</c> reveals no secret.</summary>
/// <param name="TokenEndpoint">An HTTPS URL.</param>
/// <param name="ClientId">The client's name at the provider.</param>
/// <param name="ClientSecret">Its secret.</param>
/// <param name="Scope">The scopes to request, separated by spaces.</param>
/// <param name="Extensions">The SASL extensions for the brokers, as name=value, separated by commas.</param>
/// <param name="Authority">PEM text with the authorities of the endpoint's certificate. Null for those of the system.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorOAuth")]
public sealed record MirrorOAuth(
    [property: Id(0)] string TokenEndpoint,
    [property: Id(1)] string ClientId,
    [property: Id(2)] string ClientSecret,
    [property: Id(3)] string? Scope = null,
    [property: Id(4)] string? Extensions = null,
    [property: Id(5)] string? Authority = null
)
{
    /// <inheritdoc/>
    public override string ToString() => ClientId;
}
