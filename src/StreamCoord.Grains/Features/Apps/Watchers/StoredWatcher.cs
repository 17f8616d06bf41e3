using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace StreamCoord.Grains.Apps;

/// <summary>The data of a watch's znode. Immutable.</summary>
/// <param name="Path">The watched znode.</param>
/// <param name="Watcher">The id of the observer or grain. The id allows calling the observer, so clients must not read it.</param>
/// <param name="IsRecursive">Whether descendants are watched.</param>
/// <param name="Caller">The app whose permissions apply, as an <c>OutsideCaller</c>; null without authorization.</param>
internal sealed record StoredWatcher(string Path, string Watcher, bool IsRecursive, string? Caller)
{
    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <exception cref="JsonException">The data is not a watch.</exception>
    public static StoredWatcher Read(ReadOnlySpan<byte> data) =>
        JsonSerializer.Deserialize<StoredWatcher>(data, Json) ?? throw new JsonException("The data is null.");

    public byte[] Write() => JsonSerializer.SerializeToUtf8Bytes(this, Json);

    /// <summary>Returns the znode's name. The same watch always has the same one, so that a repeated call adds nothing.</summary>
    public string ToName() =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Path}\0{IsRecursive}\0{Watcher}")).AsSpan(0, 16));
}
