using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using StreamCoord.Configuration;

namespace StreamCoord.Cli.Arguments;

/// <summary>Makes the options and arguments that every command spells and reads alike (docs/tool.md).</summary>
internal static class Flags
{
    /// <summary>An option in milliseconds.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="description">Its help text.</param>
    /// <param name="bareMs">What a number without a unit is multiplied by, for an option that has always taken one; otherwise 0.</param>
    /// <param name="aliases">Its other names.</param>
    public static Option<long?> Duration(string name, string description, long bareMs = 0, params string[] aliases) =>
        new(name, aliases)
        {
            Description = description,
            HelpName = "duration",
            CustomParser = result =>
                Read(result, "a duration. Use something like 500ms, 30s, 1h30m or 2d", text =>
                    bareMs > 0
                    && long.TryParse(text, CultureInfo.InvariantCulture, out long number)
                    && Math.Abs((decimal)number) * bareMs < long.MaxValue
                        ? number * bareMs
                        : Units.TryParseDurationMs(text)
                ),
        };

    /// <summary>An option in bytes.</summary>
    public static Option<long?> Size(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "size",
            CustomParser = ReadSize,
        };

    /// <summary>An argument in bytes.</summary>
    public static Argument<long?> SizeArgument(string name, string description) =>
        new(name)
        {
            Description = description,
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = ReadSize,
        };

    /// <summary>The option for the most results that a command prints or takes.</summary>
    public static Option<T?> Limit<T>(string description, params string[] aliases)
        where T : struct => new("--limit", ["-n", .. aliases]) { Description = description, HelpName = "number" };

    /// <summary>Makes the numbers of a command and its subcommands report an error in plain words, instead of with a .NET type.</summary>
    public static void ExplainNumbers(Command command)
    {
        foreach (Symbol symbol in command.Options.Concat<Symbol>(command.Arguments))
        {
            Explain<short>(symbol);
            Explain<int>(symbol);
            Explain<long>(symbol);
        }
        command.Subcommands.ToList().ForEach(ExplainNumbers);
    }

    private static void Explain<T>(Symbol symbol)
        where T : struct, IParsable<T>
    {
        switch (symbol)
        {
            case Option<T> option:
                option.CustomParser ??= result => ReadNumber(result) ?? default;
                break;
            case Option<T?> option:
                option.CustomParser ??= ReadNumber;
                break;
            case Argument<T> argument:
                argument.CustomParser ??= result => ReadNumber(result) ?? default;
                break;
            case Argument<T?> argument:
                argument.CustomParser ??= ReadNumber;
                break;
        }

        static T? ReadNumber(ArgumentResult result) =>
            Read<T>(result, "a whole number, or it is too large", text =>
                T.TryParse(text, CultureInfo.InvariantCulture, out T number) ? number : null
            );
    }

    private static long? ReadSize(ArgumentResult result) =>
        Read(result, "a size. Use bytes, or something like 500kB, 10MB or 1GiB", Units.TryParseSizeBytes);

    private static T? Read<T>(ArgumentResult result, string expected, Func<string, T?> parse)
        where T : struct
    {
        if (result.Tokens is not [var token])
        {
            return null;
        }
        T? value = parse(token.Value);
        if (value is null)
        {
            string name = result.Parent is OptionResult option
                ? option.IdentifierToken?.Value ?? option.Option.Name
                : $"<{result.Argument.Name}>";
            result.AddError($"'{token.Value}' for {name} is not {expected}.");
        }
        return value;
    }
}
