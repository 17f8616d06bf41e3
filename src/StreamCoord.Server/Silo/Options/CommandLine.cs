namespace StreamCoord.Silo.Options;

/// <summary>Parses a silo's arguments. Unlike the command-line provider of .NET, it rejects those that it does not know.</summary>
internal static class CommandLine
{
    private static readonly string[] Sections = ["--StreamCoord:", "--Logging:"];

    /// <summary>Returns the values by configuration key.</summary>
    /// <exception cref="StartRefusedException">An argument is unknown or has no value.</exception>
    public static Dictionary<string, string?> Parse(IReadOnlyList<string> arguments)
    {
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        bool isInCluster = arguments.Any(argument => argument.Split('=')[0] == "--cluster");
        for (int i = 0; i < arguments.Count; i++)
        {
            string argument = arguments[i];
            string[] parts = argument.Split('=', 2);
            Flag? flag = Flag.All.FirstOrDefault(known => known.Name == parts[0]);
            if (flag is null && !Sections.Any(section => argument.StartsWith(section, StringComparison.OrdinalIgnoreCase)))
            {
                throw new StartRefusedException($"Unknown argument '{argument}'. {Suggest(parts[0], argument[parts[0].Length..])}");
            }
            string? value =
                parts.Length == 2 ? parts[1]
                : flag?.Value == "" ? "true"
                : arguments.ElementAtOrDefault(++i);
            if (value is null || (parts.Length == 1 && value is ['-', '-', ..]) || (flag is not null && value is "" or ['-', '-', ..]))
            {
                string form = flag switch
                {
                    null => "Add =<value> to it",
                    { Value: "" } => $"Use {flag.Name} or {flag.Name}=false",
                    _ => $"Use {flag.Name} <{flag.Value}>",
                };
                throw new StartRefusedException($"The argument '{argument}' has no value. {form}.");
            }
            values[flag?.Key ?? parts[0][2..]] = flag?.Expand(value, isInCluster) ?? value;
        }
        return values;
    }

    private static string Suggest(string name, string rest) =>
        Flag.All.FirstOrDefault(flag => EditDistance.Between(flag.Name, name) <= 2) is { } near ? $"Did you mean {near.Name}?"
        : name.Contains(':', StringComparison.Ordinal) || OptionNames.OfSilo.FindAlike(name) is not null
            ? $"Did you mean --{OptionNames.Root}:{OptionNames.OfSilo.Nearest(name)}{rest}?"
        : "Options have the form --StreamCoord:<option>=<value>; --help-options lists them.";
}
