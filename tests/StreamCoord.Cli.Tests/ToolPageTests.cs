using System.Text.RegularExpressions;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

/// <summary>Runs the commands of docs/tool.md in order.</summary>
public sealed partial class ToolPageTests(OneSilo silo)
{
    [Fact]
    public async Task EveryCommandOfThePage_Works()
    {
        using var directory = new TemporaryDirectory();
        string[] page = await File.ReadAllLinesAsync(RepositoryFiles.PathOf("docs/tool.md"), TestContext.Current.CancellationToken);
        int count = 0;
        foreach (
            Match command in page.SkipWhile(line => !line.StartsWith("## Topics", StringComparison.Ordinal))
                .Where(line => line.StartsWith("    ", StringComparison.Ordinal))
                .Select(line => Command().Match(line))
        )
        {
            Assert.True(command.Success);
            string input = command.Groups["input"].Value.Replace("\\n", "\n", StringComparison.Ordinal);
            string target = Path.Combine(directory.Path, command.Groups["target"].Value);
            if (!command.Groups["tool"].Success)
            {
                await File.WriteAllTextAsync(target, input, TestContext.Current.CancellationToken);
                continue;
            }
            string[] arguments = [.. Word().Matches(command.Groups["tool"].Value).Select(word => word.Value.Trim('\''))];
            arguments = [.. arguments.Select(argument => FileName().IsMatch(argument) ? Path.Combine(directory.Path, argument) : argument)];
            if (command.Groups["comment"].Value.EndsWith("until Ctrl-C", StringComparison.Ordinal))
            {
                await RunUntilStoppedAsync(arguments);
                continue;
            }
            ToolResult result = await silo.RunAsync(arguments, input);
            Assert.True(result.Code == ExitCodes.Done, $"{command.Value}: {result.Error}");
            if (command.Groups["target"].Success)
            {
                await File.WriteAllTextAsync(target, result.Out, TestContext.Current.CancellationToken);
            }
            count++;
        }
        Assert.True(count > 30);
    }

    private async Task RunUntilStoppedAsync(string[] arguments)
    {
        using var stop = new CancellationTokenSource();
        Task<int> endless = Tool.RunUntilAsync(
            [.. arguments, "--url", silo.Silo.Http.BaseAddress!.ToString()],
            TextWriter.Null,
            TextWriter.Null,
            "",
            stop.Token
        );
        await stop.CancelAsync();
        Assert.Equal(ExitCodes.Interrupted, await endless);
    }

    [GeneratedRegex(
        """^    (printf '(?<input>[^']*)' ?)?([|] )?(streamcoord (?<tool>('[^']*'|[^#>'])*))?(> (?<target>[^ ]+))? *(# (?<comment>.*))?$""",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Command();

    [GeneratedRegex("[.](log|csv|jsonl?|proto)$")]
    private static partial Regex FileName();

    [GeneratedRegex("'[^']*'|[^ ']+")]
    private static partial Regex Word();
}
