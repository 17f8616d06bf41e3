using StreamCoord.Log.Storage;
using static StreamCoord.Silo.Options.OptionNames;

namespace StreamCoord.Silo.Options;

/// <summary>Reads the configuration of a silo process: files, then the environment, then the command line.</summary>
internal static class ConfigurationSources
{
    private static readonly string[] DefaultFiles = ["appsettings.json", "streamcoord.json"];

    /// <exception cref="StartRefusedException">A file is missing or invalid, or a key is misspelt or misplaced.</exception>
    public static IConfiguration Read(IReadOnlyDictionary<string, string?> arguments)
    {
        IEnumerable<string> files = arguments.GetValueOrDefault(Flag.ConfigKey) is { } named
            ? [named]
            : DefaultFiles.Where(DiskPaths.Exists);
        (string Name, SourceKind Kind, IConfiguration Settings)[] sources =
        [
            .. files.Select(file => (file, KindOf(file), ConfigurationFile.Read(file))),
            ("the environment", SourceKind.Shared, new ConfigurationBuilder().AddEnvironmentVariables().Build()),
        ];
        IConfiguration all = sources
            .Aggregate((IConfigurationBuilder)new ConfigurationBuilder(), (builder, source) => builder.AddConfiguration(source.Settings))
            .AddInMemoryCollection(arguments)
            .Build();
        foreach ((string name, SourceKind kind, IConfiguration settings) in sources)
        {
            RefuseMisplaced(name, kind, settings, all);
        }
        new SettingsReader(all).RefuseUnknownKeys(OfSilo);
        return all;
    }

    /// <summary>Throws if a source has a setting that is meant for the silo, but would have no effect where it is.</summary>
    /// <param name="name">Names the source in the message.</param>
    /// <param name="kind">Who else uses the source.</param>
    /// <param name="source">Its settings.</param>
    /// <param name="all">The configuration that the silo will use.</param>
    public static void RefuseMisplaced(string name, SourceKind kind, IConfiguration source, IConfiguration all)
    {
        foreach ((string key, string option) in MisplacedOptions.Find(source.AsEnumerable(), kind, OfSilo, one => all[$"{Root}:{one}"]))
        {
            string[] path = [Root, .. option.Split(':')];
            string json = string.Concat(path.Select(part => $"{{\"{part}\": ")) + "..." + new string('}', path.Length);
            throw new StartRefusedException(
                $"{key} in {name} is not an option. Remove it, or write the option with the nearest name: "
                    + $"{json} in a file, or {string.Join("__", path)} in the environment."
            );
        }
    }

    // The silo may have been started in the directory of a .NET app.
    private static SourceKind KindOf(string file) =>
        Path.GetFileName(file).StartsWith("appsettings.", StringComparison.OrdinalIgnoreCase) ? SourceKind.Shared : SourceKind.Own;
}
