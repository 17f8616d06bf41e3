using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Gateway.Http;

/// <summary>Compares a response with some of the members that it had earlier. A member that is missing equals null. Pure.</summary>
internal static class StateComparison
{
    private const int ValueLengthMax = 200;

    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns a sentence for each difference.</summary>
    public static IEnumerable<string> Compare(JsonObject seen, JsonNode? present) =>
        seen.SelectMany(member => Compare(member.Key, member.Value, (present as JsonObject)?[member.Key]));

    private static IEnumerable<string> Compare(string name, JsonNode? seen, JsonNode? present) =>
        seen switch
        {
            JsonObject members => Compare(members, present),
            JsonArray { Count: > 0 } rows when rows.All(row => row is JsonObject { Count: > 1 }) => rows.SelectMany(row =>
                CompareRow(row!.AsObject(), present as JsonArray ?? [])
            ),
            _ when JsonNode.DeepEquals(seen, present) => [],
            _ when name is "czxid" or "topic_id" && present is not null => ["It was deleted and created again."],
            _ => [$"'{name}' was {Show(seen)}, and is now {Show(present)}."],
        };

    // Other rows of a list come and go. So a row's last member is compared, and those before it say which row is meant.
    private static IEnumerable<string> CompareRow(JsonObject seen, JsonArray rows)
    {
        KeyValuePair<string, JsonNode?>[] keys = [.. seen.SkipLast(1)];
        JsonObject? row = rows.OfType<JsonObject>().FirstOrDefault(each => keys.All(key => JsonNode.DeepEquals(key.Value, each[key.Key])));
        (string name, JsonNode? value) = seen.Last();
        string label = string.Join(' ', keys.Select(key => key.Value?.ToString()));
        return Compare(name, value, row?[name]).Select(difference => row is null ? $"{label} is gone." : $"{label}: {difference}");
    }

    private static string Show(JsonNode? value) =>
        (value?.ToJsonString(Readable) ?? "absent") is var text && text.Length > ValueLengthMax ? $"{text[..ValueLengthMax]}…" : text;
}
