using System.CommandLine;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Http;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;

namespace StreamCoord.Cli;

/// <summary>The context of one command execution: arguments, gateway and output.</summary>
/// <param name="Arguments">The command line.</param>
/// <param name="Gateway">The gateway client.</param>
/// <param name="Terminal">The input and output streams.</param>
/// <param name="IsJson">Whether results are JSON.</param>
/// <param name="Stop">Cancelled by Ctrl-C.</param>
internal sealed record Invocation(ParseResult Arguments, GatewayClient Gateway, Terminal Terminal, bool IsJson, CancellationToken Stop)
{
    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };
    private static readonly JsonSerializerOptions Short = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The writer for results.</summary>
    public TextWriter Out => Terminal.Out;

    /// <summary>The value of an option.</summary>
    public T? Value<T>(Option<T> option) => Arguments.GetValue(option);

    /// <summary>The value of a required argument. The parser has checked that it is present.</summary>
    public T Value<T>(Argument<T> argument) => Arguments.GetValue(argument)!;

    /// <summary>Formats JSON on one line, without escaping non-ASCII text.</summary>
    public static string Write(JsonNode json) => json.ToJsonString(Short);

    /// <summary>Prints the result as JSON with snake_case names, or calls <paramref name="asText"/> for text output.</summary>
    public void Print(object result, Action asText)
    {
        if (IsJson)
        {
            Out.WriteLine(JsonSerializer.Serialize(result, Readable));
        }
        else
        {
            asText();
        }
    }

    /// <summary>Prints the result as JSON or as lines of text, which may contain names that clients have chosen.</summary>
    public void Print(object result, params IEnumerable<string> lines) =>
        Print(result, () => lines.Select(ForeignText.OneLine).ToList().ForEach(Out.WriteLine));
}
