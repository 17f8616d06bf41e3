using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace StreamCoord.Cli.Arguments;

/// <summary>Says in one line what is wrong with the arguments of a command, and where its usage is. Pure.</summary>
internal static partial class UsageErrors
{
    [GeneratedRegex("^(--[a-z][a-z-]*(?==|$)|-[a-zA-Z]$)")]
    private static partial Regex OptionName { get; }

    /// <summary>
    /// Returns null if they are right, if they ask for help, or if they name no command, for which the parser prints help.
    /// </summary>
    public static string? Find(ParseResult parsed)
    {
        Command command = parsed.CommandResult.Command;
        if (command.Subcommands.Count > 0 || (parsed.Errors.Count == 0 && parsed.Action != command.Action))
        {
            return null;
        }
        string? problem =
            FindUnknownOption(parsed) is { } unknown ? $"There is no option {unknown} here."
            : parsed.Errors is [var first, ..] ? first.Message.ReplaceLineEndings(" ").Replace("\t", "", StringComparison.Ordinal)
            : FindWiderName(parsed.CommandResult);
        return problem is null ? null : $"{problem.TrimEnd('.')}. See 'streamcoord {PathOf(parsed.CommandResult)} --help'.";
    }

    // The parser takes an unknown option for a name. A znode's data may be any text, and so may all that follows "--".
    private static string? FindUnknownOption(ParseResult parsed)
    {
        HashSet<string> literal = [.. parsed.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).Select(token => token.Value)];
        return parsed
            .CommandResult.Children.OfType<ArgumentResult>()
            .Where(result => result.Argument.Name != "data")
            .SelectMany(result => result.Tokens.Select(token => token.Value))
            .Concat(parsed.UnmatchedTokens)
            .Except(literal)
            .Select(text => OptionName.Match(text))
            .FirstOrDefault(match => match.Success)
            ?.Value;
    }

    // The gateway takes an empty name for all, and a URL resolves dots. A script's unset variable would then change more than it names.
    private static string? FindWiderName(CommandResult command) =>
        command
            .Children.Select(result =>
                result switch
                {
                    OptionResult { Tokens: [{ Value: "" }] } empty when PathOf(command) == "acls remove" => $"{empty.Option.Name} is empty",
                    ArgumentResult { Argument.Name: "subject", Tokens: [{ Value: "" }] } => "The subject is empty",
                    ArgumentResult { Argument.Name: "path", Tokens: [var path] }
                        when path.Value.Split('/').Any(name => name is "." or "..") =>
                        $"'{path.Value}' is not a znode's path, because it has '.' or '..' as a name",
                    _ => null,
                }
            )
            .FirstOrDefault(problem => problem is not null);

    private static string PathOf(CommandResult result) =>
        result.Parent is CommandResult { Parent: not null } parent ? $"{PathOf(parent)} {result.Command.Name}" : result.Command.Name;
}
