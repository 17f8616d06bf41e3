using System.Text.RegularExpressions;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

/// <summary>Runs the walkthrough of docs/queues.md. A comment that begins with "shows" names a part of the output.</summary>
public sealed partial class QueuePageTests(OneSilo silo)
{
    [Fact]
    public async Task TheWalkthrough_Works()
    {
        string page = await File.ReadAllTextAsync(RepositoryFiles.PathOf("docs/queues.md"), TestContext.Current.CancellationToken);
        MatchCollection commands = Command().Matches(page[..page.IndexOf("## Workers", StringComparison.Ordinal)]);
        string receipt = "";

        Assert.True(commands.Count > 8);
        foreach (Match command in commands)
        {
            string[] words =
            [
                .. Word().Matches(command.Groups["tool"].Value).Select(word => word.Value.Trim('\'').Replace("RECEIPT", receipt)),
            ];
            string input = command.Groups["input"].Value.Replace("\\n", "\n", StringComparison.Ordinal);
            string shown = command.Groups["shown"].Value;
            // A dead letter is written after the rejection is confirmed.
            string output = await Poll.ForAsync(
                async () => (await silo.RunAsync(words, input)).Done().Out,
                text => words is not [_, "dead", ..] || text.Contains(shown, StringComparison.Ordinal)
            );
            Assert.Contains(shown, output, StringComparison.Ordinal);
            receipt = words is [_, "take", ..] ? output.Split('\t')[0] : receipt;
        }
    }

    [Fact]
    public async Task AMistypedGroup_IsNamed()
    {
        (await silo.RunAsync(["queues", "create", "sorters", "--topic", "parcels"])).Done();

        foreach (string command in new[] { "jobs", "dead", "redrive", "purge", "workers", "describe", "delete" })
        {
            ToolResult result = await silo.RunAsync(["queues", command, "sorterz"]);
            Assert.True(
                result.Code != ExitCodes.Done && result.Error.Contains("no share group 'sorterz'", StringComparison.Ordinal),
                command
            );
        }
        Assert.Contains("has started one", (await silo.RunAsync(["queues", "take", "sorterz", "parcels"])).Error, StringComparison.Ordinal);
        Assert.Contains(
            "exists",
            (await silo.RunAsync(["queues", "create", "sorterz", "--topic", "parcels"])).Error,
            StringComparison.Ordinal
        );
        (await silo.RunAsync(["queues", "create", "sorterz", "--topic", "parcels", "--adopt"])).Done();
    }

    [GeneratedRegex(@"^    (printf '(?<input>[^']*)' \| )?streamcoord (?<tool>[^#\n]+)(# shows (?<shown>.+))?", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex("'[^']*'|[^ ]+")]
    private static partial Regex Word();
}
