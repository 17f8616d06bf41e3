using System.Text.RegularExpressions;

namespace StreamCoord.Schemas.Registry;

/// <summary>Rewrites incompatibilities for people, who know two versions rather than a reader, a writer and error codes. Pure.</summary>
internal static partial class PlainProblems
{
    [GeneratedRegex("^[A-Z_]+ at '?#?(?<path>.*?)'?: (?<reason>.*)", RegexOptions.Singleline)]
    private static partial Regex Parts { get; }

    [GeneratedRegex(@"\b[Tt]he (reader|writer)\b")]
    private static partial Regex Role { get; }

    public static IEnumerable<string> Of(IEnumerable<string> problems, string reader, string writer) =>
        from problem in problems
        let parts = Parts.Match(problem)
        let reason = Role.Replace(parts.Success ? parts.Groups["reason"].Value : problem, role =>
            role.Groups[1].Value == "reader" ? reader : writer
        )
        let place = parts.Groups["path"].Length > 1 ? $" (at {parts.Groups["path"]})" : ""
        select $"Consumers with {reader} cannot read records of {writer}{place}. {char.ToUpperInvariant(reason[0])}{reason[1..]}";
}
