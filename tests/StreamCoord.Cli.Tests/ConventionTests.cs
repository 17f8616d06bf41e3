using System.CommandLine;
using System.Text.RegularExpressions;
using StreamCoord.Cli.Arguments;

namespace StreamCoord.Cli.Tests;

/// <summary>Checks every command against the conventions of docs/tool.md. No request is sent, because each line has an error.</summary>
public sealed partial class ConventionTests
{
    private static readonly Type[] Numbers = [typeof(short), typeof(int), typeof(long)];

    [GeneratedRegex("timeout|lifetime|-ttl|delay|interval|-ms$|^--since$")]
    private static partial Regex DurationName { get; }

    [GeneratedRegex("size|throttle|bytes")]
    private static partial Regex SizeName { get; }

    private static IEnumerable<(string[] Path, Command Command)> Commands =>
        CommandLine.Commands.Subcommands.Where(command => command.Name != "start").SelectMany(command => LeavesOf([command.Name], command));

    [Fact]
    public async Task AnUnknownOption_IsNamedInOneLine()
    {
        foreach ((string[] path, _) in Commands)
        {
            Assert.Equal(
                $"There is no option --lost here. See 'streamcoord {string.Join(' ', path)} --help'.",
                await RefuseAsync([.. path, "--lost"])
            );
        }
    }

    [Theory]
    [InlineData("acls remove --principal bob --operation read --topic", "", "--topic is empty.")]
    [InlineData("acls remove --principal bob --operation read --cluster --host", "", "--host is empty.")]
    [InlineData("schemas config --compatibility none", "", "The subject is empty.")]
    [InlineData("znodes deleteall", "/app/tmp/..", "'/app/tmp/..' is not a znode's path")]
    public async Task ANameThatWouldSelectOtherThings_IsRefused(string command, string name, string expected) =>
        Assert.StartsWith(expected, await RefuseAsync([.. command.Split(' '), name]));

    [Fact]
    public async Task AWrongNumber_IsExplainedWithoutATypeName()
    {
        foreach ((string[] path, Command command) in Commands)
        {
            foreach (Option option in command.Options.Where(IsNumber))
            {
                string[] line = [.. path, option.Name, "5x"];
                Assert.Contains(CommandLine.Commands.Parse(line).Errors, error =>
                    error.Message.StartsWith($"'5x' for {option.Name} is not a", StringComparison.Ordinal)
                );
                Assert.DoesNotContain("System.", await RefuseAsync(line), StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public void DurationsSizesAndLimits_AreWrittenAlikeEverywhere()
    {
        foreach ((string[] path, Command command) in Commands)
        {
            foreach (Option option in command.Options.Where(IsNumber))
            {
                string[] names = [option.Name, .. option.Aliases];
                string? kind =
                    names.Any(DurationName.IsMatch) || option.Name == "--wait" ? "duration"
                    : SizeName.IsMatch(option.Name) ? "size"
                    : names.Intersect(["-n", "--limit", "--count", "--max-messages"]).Any() ? "number"
                    : null;
                Assert.True(kind == option.HelpName, $"Make {option.Name} of '{string.Join(' ', path)}' with {nameof(Flags)}.");
            }
        }
    }

    [Fact]
    public void EveryCommandAndOption_HasHelp() =>
        Assert.All(Commands.SelectMany(each => each.Command.Options.Append<Symbol>(each.Command)), symbol =>
            Assert.EndsWith(".", symbol.Description, StringComparison.Ordinal)
        );

    [Theory]
    [InlineData("mirror promote m --timeout 5", "--timeout", 5_000)]
    [InlineData("mirror promote m --timeout 1m5s", "--timeout", 65_000)]
    [InlineData("consume t --timeout-ms 5", "--timeout", 5)]
    [InlineData("consume t --max-messages 5", "--limit", 5)]
    [InlineData("znodes create /a -t 5", "--ttl", 5)]
    [InlineData("mirror alter m --throttle 5", "--throttle", 5)]
    [InlineData("mirror alter m --throttle 1.5MB", "--throttle", 1_500_000)]
    [InlineData("bench produce t --record-size 2KiB", "--record-size", 2_048)]
    public void ANumberWithoutAUnit_AndAnOlderName_KeepTheirMeaning(string line, string option, long value)
    {
        ParseResult parsed = CommandLine.Commands.Parse(line);

        Assert.Null(UsageErrors.Find(parsed));
        Assert.Equal(value, parsed.GetValue<long?>(option));
    }

    [Theory]
    [InlineData("znodes set /a --text")]
    [InlineData("topics describe -- --odd")]
    [InlineData("topics create --help")]
    public void WhatOnlyLooksLikeAnError_IsAccepted(string line) => Assert.Null(UsageErrors.Find(CommandLine.Commands.Parse(line)));

    private static bool IsNumber(Option option) => Numbers.Contains(Nullable.GetUnderlyingType(option.ValueType) ?? option.ValueType);

    private static IEnumerable<(string[], Command)> LeavesOf(string[] path, Command command) =>
        command.Subcommands.Count == 0 ? [(path, command)] : command.Subcommands.SelectMany(each => LeavesOf([.. path, each.Name], each));

    private static async Task<string> RefuseAsync(string[] line)
    {
        Assert.NotNull(UsageErrors.Find(CommandLine.Commands.Parse(line)));
        ToolResult result = await Tool.RunAsync(line);
        Assert.Equal((ExitCodes.Usage, ""), (result.Code, result.Out));
        return Assert.Single(result.Error.TrimEnd().Split('\n'));
    }
}
