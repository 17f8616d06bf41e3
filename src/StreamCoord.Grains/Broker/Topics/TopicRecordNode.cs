using System.Text.Json;
using StreamCoord.Grains.Brokers;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// The JSON of /streamcoord/topics/N, where N is the topic name with '.' replaced by '_'. Reserves the name, and stores the effective
/// configuration because users can write an invalid one to /config/topics. Immutable.
/// </summary>
internal sealed record TopicRecordNode
{
    private const int NewestVersion = 1;

    public int Version { get; init; } = NewestVersion;

    public required string Topic { get; init; }

    public required IReadOnlyDictionary<string, string> Config { get; init; }

    public static byte[] Write(string name, IReadOnlyDictionary<string, string> configs) =>
        JsonSerializer.SerializeToUtf8Bytes(new TopicRecordNode { Topic = name, Config = configs }, KafkaJson.Default.TopicRecordNode);

    /// <summary>Parses the output of <see cref="Write"/>.</summary>
    /// <exception cref="TopicZNodeException">The data is invalid.</exception>
    public static TopicRecordNode Read(string path, ReadOnlySpan<byte> json)
    {
        try
        {
            TopicRecordNode node = JsonSerializer.Deserialize(json, KafkaJson.Default.TopicRecordNode)
                ?? throw new JsonException("The JSON value is null.");
            return node.Version == NewestVersion
                ? node
                : throw new JsonException($"It has version {node.Version}, but this build supports version {NewestVersion}.");
        }
        catch (JsonException failure)
        {
            throw new TopicZNodeException(
                $"The znode {path} contains invalid topic data: {failure.Message} Restore it; only the service writes it."
            );
        }
    }
}
