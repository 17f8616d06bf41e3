using System.Text.Json;

namespace StreamCoord.Silo.Options;

/// <summary>Reads the configuration of a silo process: files, then the environment, then the command line.</summary>
internal static class ConfigurationSources
{
    private static readonly string[] DefaultFiles = ["appsettings.json", "streamcoord.json"];

    /// <exception cref="StartRefusedException">A file is missing or invalid.</exception>
    public static IConfiguration Read(IReadOnlyDictionary<string, string?> arguments)
    {
        var builder = new ConfigurationBuilder();
        foreach (string file in arguments.GetValueOrDefault(Flag.ConfigKey) is { } named ? [named] : DefaultFiles.Where(File.Exists))
        {
            builder.AddConfiguration(ReadFile(file));
        }
        return builder.AddEnvironmentVariables().AddInMemoryCollection(arguments).Build();
    }

    private static IConfiguration ReadFile(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            return new ConfigurationBuilder().AddJsonStream(file).Build();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException or FormatException)
        {
            throw new StartRefusedException($"{path} cannot be read: {failure.Message} Correct it, or name another file with --config.");
        }
    }
}
