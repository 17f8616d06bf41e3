using System.Text.Encodings.Web;
using System.Text.Json;

namespace StreamCoord.Api;

/// <summary>Formats JSON for people. Numbers keep their digits, and nothing is escaped for HTML. Pure.</summary>
public static class IndentedJson
{
    private static readonly JsonSerializerOptions Options = new()
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Returns null unless the text is a JSON object or array.</summary>
    public static string? Of(string? text)
    {
        try
        {
            return text?.TrimStart() is ['{' or '[', ..] ? JsonSerializer.Serialize(JsonElement.Parse(text), Options) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
