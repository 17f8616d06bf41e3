using System.CommandLine;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Commands;

/// <summary>The options that select the readable form of keys and values.</summary>
internal static class FormatOptions
{
    public static readonly Option<bool> Readable = new("--readable")
    {
        Description = "Print keys and values as people read them, by their schemas or guessed formats.",
    };
    public static readonly Option<string?> Key = Create("key");
    public static readonly Option<string?> Value = Create("value");

    public static bool IsReadable(Invocation call) => call.Value(Readable) || (call.Value(Key) ?? call.Value(Value)) is not null;

    private static Option<string?> Create(string part) =>
        new Option<string?>($"--{part}-format") { Description = $"The format of readable {part}s." }.AcceptOnlyFromAmong([
            .. ReadablePreview.Formats,
        ]);
}
