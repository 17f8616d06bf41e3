using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace StreamCoord.Cli.Apply;

/// <summary>An object that a file has created.</summary>
/// <param name="File">The file's path in its Git repository, or else its full path.</param>
/// <param name="Identity">Tells the object from a later one of its name. Null until its creation is known to have ended.</param>
internal sealed record Created(string File, string? Identity);

/// <summary>
/// What some files have created, by <see cref="Step.Key"/>. Only that can be pruned. It is stored in a znode of the user's choice, whose
/// ACL protects it. Pure; not thread-safe.
/// </summary>
internal sealed partial class Inventory(string path, int? version, IReadOnlyDictionary<string, Created> stored)
{
    private const int Format = 1;
    private const int BytesMax = 128 * 1024 * 1024;

    public string Path => path;

    /// <summary>The znode's version; null if it does not exist.</summary>
    public int? Version { get; private set; } = version;

    public Dictionary<string, Created> Objects { get; } = new(stored);

    public bool IsChanged => stored.Count != Objects.Count || Objects.Except(stored).Any();

    /// <summary>Returns the objects in a znode's data, or null if that is not an inventory of this format.</summary>
    public static IReadOnlyDictionary<string, Created>? TryRead(ReadOnlyMemory<byte> data)
    {
        try
        {
            using var text = new MemoryStream();
            using var packed = new GZipStream(new MemoryStream(data.ToArray()), CompressionMode.Decompress);
            byte[] part = new byte[64 * 1024];
            while (text.Length < BytesMax && packed.Read(part) is > 0 and var count)
            {
                text.Write(part, 0, count);
            }
            text.Position = 0;
            return JsonSerializer.Deserialize(text, Json.Default.Stored) is { Inventory: Format, Objects: { } objects } ? objects : null;
        }
        catch (Exception failure) when (failure is InvalidDataException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the znode's data. It is compressed, so that 50,000 ACLs fit.</summary>
    public byte[] Write()
    {
        using var data = new MemoryStream();
        using (var packed = new GZipStream(data, CompressionLevel.Optimal))
        {
            JsonSerializer.Serialize(packed, new Stored(Format, Objects), Json.Default.Stored);
        }
        return data.ToArray();
    }

    public void MarkWritten(int newVersion) => (Version, stored) = (newVersion, new Dictionary<string, Created>(Objects));

    private sealed record Stored(int Inventory, Dictionary<string, Created>? Objects);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
    [JsonSerializable(typeof(Stored))]
    private sealed partial class Json : JsonSerializerContext;
}
