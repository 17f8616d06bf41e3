using System.Text;
using System.Text.Json;

namespace StreamCoord;

/// <summary>Says why JSON cannot be read, in words for its author. Pure.</summary>
internal static class JsonErrors
{
    /// <summary>Returns the place and the reason, or any other failure's own message.</summary>
    public static string Describe(Exception failure) =>
        failure is JsonException { LineNumber: { } line } json
            ? $"at line {line + 1}, position {json.BytePositionInLine + 1}, {Reason(json)}"
        : failure is DecoderFallbackException ? "it is not UTF-8 text. Save it as UTF-8."
        : failure.Message;

    /// <summary>Returns the JSON error message without its location.</summary>
    public static string Reason(JsonException exception)
    {
        if (exception.Message.Contains("could not be converted", StringComparison.Ordinal))
        {
            return $"the value at {exception.Path} has the wrong type or is out of range.";
        }
        int end = exception.Message.IndexOf(" LineNumber:", StringComparison.Ordinal);
        int path = exception.Message.IndexOf(" Path:", StringComparison.Ordinal);
        end = path >= 0 && (end < 0 || path < end) ? path : end;
        return Plain(end < 0 ? exception.Message : exception.Message[..end]);
    }

    // Some of .NET's messages speak of its reader and that reader's options, which a client can do nothing about.
    private static string Plain(string message)
    {
        (string Part, string Instead)[] known =
        [
            ("Expected depth to be zero", "it ends before an object or array is closed."),
            ("reached end of data", "it ends too early."),
            ("does not contain any JSON tokens", "it is empty."),
            ("trailing comma", "a comma stands before a closing bracket."),
            ("invalid start of a property name", "a name is not in double quotes."),
            ("invalid start of a value", "a value is missing, or a text is not in double quotes."),
            ("invalid JSON literal", "a text is not in double quotes."),
            ("after a single JSON value", "more text follows the value."),
        ];
        return Array.Find(known, each => message.Contains(each.Part, StringComparison.Ordinal)).Instead ?? message;
    }
}
