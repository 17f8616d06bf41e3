using System.CommandLine;
using System.Text.Json;
using StreamCoord.Log.Storage;
using StreamCoord.Silo.Securing;

namespace StreamCoord.Cli.Http;

/// <summary>Finds the <see cref="ToolProfile"/> that supplies what the flags and the environment leave out.</summary>
internal static class Profiles
{
    private const string Variable = "STREAMCOORD_PROFILE";

    private static readonly string Local = Path.Combine("data", ToolProfile.FileName);

    public static Option<string?> Option { get; } =
        new("--profile")
        {
            Description = $"A JSON file with url, cacert and user. Default: {Variable}, or that of a secure silo in ./data.",
            Recursive = true,
        };

    /// <param name="parsed">The command line.</param>
    /// <param name="url">The gateway that the user has named, or null. The local silo's password goes to no other.</param>
    public static ToolProfile? Find(ParseResult parsed, Uri? url)
    {
        string? named = (parsed.GetValue(Option) ?? Environment.GetEnvironmentVariable(Variable)) is { Length: > 0 } path ? path : null;
        try
        {
            return named is not null ? ToolProfile.Read(named)
                : IsPrivate(Local) && ToolProfile.Read(Local) is var local && (url is null || url == local.Url) ? local
                : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            return named is null
                ? null
                : throw CliException.Usage(
                    $"The profile '{named}' cannot be read: {JsonErrors.Describe(failure)} A silo has one only while it runs."
                );
        }
    }

    // A file that came with a download could send the user's password elsewhere.
    private static bool IsPrivate(string path) =>
        DiskPaths.Exists(path)
        && (OperatingSystem.IsWindows() || File.GetUnixFileMode(path) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
}
