using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Commands;

/// <summary><c>streamcoord schemas check</c> and <c>register</c>.</summary>
internal static class SchemaFileCommands
{
    private static readonly Option<FileInfo?> File = new("--file", "-f", "--schema")
    {
        Description = "The schema. Default: standard input.",
    };
    private static readonly Option<string?> Type = new Option<string?>("--type")
    {
        Description = "Default: by the extension .avsc or .proto, or else the subject's type.",
    }.AcceptOnlyFromAmong("avro", "protobuf", "json");
    private static readonly Option<string[]> References = new("--reference") { Description = "name=subject:version. Repeatable." };

    public static (Command, CommandLine.CommandAction)[] All(Argument<string> name) =>
        [
            (new Command("check", "Test a schema. Exits with 1 if it is not compatible.") { name, File, Type, References }, call =>
                RunAsync(call, call.Value(name), registers: false)
            ),
            (new Command("register", "Add a version to a subject.") { name, File, Type, References }, call =>
                RunAsync(call, call.Value(name), registers: true)
            ),
        ];

    private static async Task<int> RunAsync(Invocation call, string name, bool registers)
    {
        var subject = new SchemaSubject(call.Gateway, name, call.Stop);
        SchemaLink[] references =
        [
            .. Pairs
                .Parse(call.Value(References), References.Name)
                .Select(pair => SchemaSubject.ParseReference($"{pair.Key}={pair.Value}")),
        ];
        (string type, string text) = (await FindTypeAsync(call, subject), await ReadAsync(call));
        IReadOnlyList<string> reasons = await subject.CheckAsync(type, text, references);
        if (registers && reasons is [])
        {
            int id = await subject.RegisterAsync(type, text, references);
            call.Print(new JsonObject { ["id"] = id }, $"Subject '{name}' has the schema, with id {id}.");
            return ExitCodes.Done;
        }
        string[] lines =
        [
            reasons is [] ? "The schema is compatible." : "The schema is not compatible.",
            .. reasons.Select(ForeignText.OneLine),
        ];
        call.Print(new { IsCompatible = reasons is [], Reasons = reasons }, () => Array.ForEach(lines, call.Out.WriteLine));
        return reasons is [] ? ExitCodes.Done : ExitCodes.Refused;
    }

    // An Avro schema can be a valid JSON Schema too, so the text does not tell.
    private static async Task<string> FindTypeAsync(Invocation call, SchemaSubject subject) =>
        (call.Value(Type) ?? call.Value(File)?.Extension)?.ToUpperInvariant() switch
        {
            "AVRO" or ".AVSC" => "AVRO",
            "PROTOBUF" or ".PROTO" => "PROTOBUF",
            "JSON" => "JSON",
            _ => (await call.FindAsync(subject.Describe()))?.Subject.Type
                ?? throw CliException.Usage("The subject is new, so it needs --type avro, protobuf or json."),
        };

    private static async Task<string> ReadAsync(Invocation call)
    {
        using StreamReader reader = StrictText.Open(call.Value(File)?.OpenRead() ?? call.Terminal.OpenInput());
        string text = await reader.ReadToEndAsync(call.Stop);
        return string.IsNullOrWhiteSpace(text) ? throw CliException.Usage("The schema is empty.")
            : text.AsSpan().ContainsAny('\0', '\uFFFD') ? throw CliException.Usage("The schema is not UTF-8 text. Save it as UTF-8.")
            // Only a line feed ends a comment.
            : text.Contains('\n', StringComparison.Ordinal) ? text
            : text.Replace('\r', '\n');
    }
}
