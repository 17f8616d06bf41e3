using System.Globalization;
using System.Text.Json;

namespace StreamCoord.Grains.Brokers;

/// <summary>A block of producer ids as Kafka writes it to ZooKeeper (ProducerIdBlockZNode, version 1). Immutable.</summary>
/// <param name="Start">The first id.</param>
internal readonly record struct ProducerIdBlock(long Start)
{
    private const int Size = 1_000;

    /// <summary>The service never allocates this many ids, so a larger value in a user-writable znode was written by a user.</summary>
    private const long UsersEndMax = long.MaxValue / 2;

    /// <summary>
    /// The service's own znode can exceed <see cref="UsersEndMax"/> by continuing from a user-written value. Such a value must be accepted,
    /// or ids would restart at 0.
    /// </summary>
    private const long OwnEndMax = long.MaxValue - (2 * Size);

    /// <summary>The last id.</summary>
    public long End => Start + Size - 1;

    /// <summary>The block after this one.</summary>
    public ProducerIdBlock Next => new(End + 1);

    /// <summary>Serializes the block as JSON.</summary>
    public byte[] Write(NodeId broker) =>
        JsonSerializer.SerializeToUtf8Bytes(
            new Dictionary<string, object>
            {
                ["version"] = 1,
                ["broker"] = broker.Value,
                ["block_start"] = Start.ToString(CultureInfo.InvariantCulture),
                ["block_end"] = End.ToString(CultureInfo.InvariantCulture),
            }
        );

    /// <summary>Parses the JSON. Returns null if it is not a valid block.</summary>
    /// <param name="json">The znode's data.</param>
    /// <param name="isOwn">Whether only the service can write the znode.</param>
    public static ProducerIdBlock? TryRead(ReadOnlyMemory<byte>? json, bool isOwn = false)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(json.GetValueOrDefault());
            return
                document.RootElement is { ValueKind: JsonValueKind.Object } root
                && root.TryGetProperty("block_end", out JsonElement text)
                && text.ValueKind == JsonValueKind.String
                && long.TryParse(text.GetString(), NumberStyles.None, CultureInfo.InvariantCulture, out long end)
                && end >= Size - 1
                && end <= (isOwn ? OwnEndMax : UsersEndMax)
                ? new ProducerIdBlock(end - Size + 1)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
