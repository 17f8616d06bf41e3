using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Grains.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>The JSON of /config/topics/T (version 1): the configurations set for the topic. Users may write it. Immutable.</summary>
internal sealed record TopicConfigNode
{
    private const int NewestVersion = 1;

    public int Version { get; init; } = NewestVersion;

    public required IReadOnlyDictionary<string, string> Config { get; init; }

    public static byte[] Write(IReadOnlyDictionary<string, string> configs) =>
        JsonSerializer.SerializeToUtf8Bytes(new TopicConfigNode { Config = configs }, KafkaJson.Default.TopicConfigNode);

    /// <summary>Parses and validates a topic configuration. Returns an error message, or null if it is valid.</summary>
    public static string? TryRead(ReadOnlySpan<byte> json, out IReadOnlyDictionary<string, string> configs)
    {
        string? problem = TryReadForm(json, out configs) ?? TopicConfigs.Check(configs);
        configs = problem is null ? TopicConfigs.Clean(configs) : configs;
        return problem;
    }

    /// <summary>Reads a node whose values are not all strings, and takes those as their JSON. Null if it has another form.</summary>
    public static IReadOnlyDictionary<string, string>? TrySalvage(ReadOnlySpan<byte> json)
    {
        try
        {
            return
                JsonNode.Parse(json, documentOptions: new() { AllowTrailingCommas = true, AllowDuplicateProperties = false })
                    is JsonObject node
                && $"{node["version"] ?? NewestVersion}" == $"{NewestVersion}"
                && node["config"] is JsonObject config
                ? config.ToDictionary(setting => setting.Key, setting => setting.Value?.ToString() ?? "null")
                : null;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>
    /// Parses names and values without validating them; group configs use the same format. Returns an error message or null.
    /// </summary>
    public static string? TryReadForm(ReadOnlySpan<byte> json, out IReadOnlyDictionary<string, string> configs)
    {
        configs = new Dictionary<string, string>();
        try
        {
            TopicConfigNode? node = JsonSerializer.Deserialize(json, KafkaJson.Default.TopicConfigNode);
            if (node is null || node.Config is null || node.Config.Values.Any(value => value is null))
            {
                return "Expected the form {\"version\":1,\"config\":{\"name\":\"value\"}}.";
            }
            if (node.Version != NewestVersion)
            {
                return $"Unsupported version {node.Version}; expected {NewestVersion}.";
            }
            configs = node.Config;
            return null;
        }
        catch (JsonException failure)
        {
            return $"Expected JSON of the form {{\"version\":1,\"config\":{{\"name\":\"value\"}}}}: {failure.Message}";
        }
    }
}
