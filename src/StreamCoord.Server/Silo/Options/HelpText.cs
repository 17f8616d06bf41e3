using System.Reflection;

namespace StreamCoord.Silo.Options;

/// <summary>The output of <c>--help</c>, <c>--help-options</c> and <c>--version</c>.</summary>
internal static class HelpText
{
    public static string Version =>
        "StreamCoord "
        + Assembly.GetExecutingAssembly().GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0];

    /// <summary>Returns the text that the arguments ask for, or null if they start a silo.</summary>
    public static string? Find(string[] arguments, string command) =>
        arguments switch
        {
            [.., "--help" or "-h" or "-?"] => string.Join('\n', Help(command)),
            [.., "--help-options"] => string.Join('\n', Options()),
            ["--version"] => Version,
            _ => null,
        };

    private static IEnumerable<string> Help(string command)
    {
        yield return "Runs a silo: Kafka, ZooKeeper and HTTP in one process, on 127.0.0.1 unless you name another address.";
        yield return $"\nUsage: {command} [flags] [--StreamCoord:<option>=<value> ...]\n\nFlags:";
        foreach (Flag flag in Flag.All)
        {
            yield return $"  {(flag.Value == "" ? flag.Name : $"{flag.Name} <{flag.Value}>"), -25} {flag.Description}";
        }
        yield return $"  {"--version", -25} Print the version.";
        yield return $"  {"--help-options", -25} List all options and their defaults.";
    }

    private static IEnumerable<string> Options()
    {
        yield return "The options and their defaults follow; docs/operating/configuration.md explains them.";
        yield return "In the environment, write StreamCoord__<option> with __ for each colon.";

        IReadOnlyCollection<Setting> settings = SiloOptionsSet.Describe();
        int width = settings.Max(setting => setting.Key.Length);
        foreach (IGrouping<string, Setting> section in settings.GroupBy(SectionOf).OrderBy(section => section.Key != "General"))
        {
            yield return $"\n{section.Key}:";
            foreach (Setting setting in section)
            {
                yield return $"  {setting.Key.PadRight(width)}  {setting.Default}";
            }
        }
    }

    private static string SectionOf(Setting setting) => setting.Key.Split(':') is [var section, _, ..] ? section : "General";
}
