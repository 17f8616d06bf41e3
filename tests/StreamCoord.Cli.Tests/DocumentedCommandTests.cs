using System.Text.RegularExpressions;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

public sealed partial class DocumentedCommandTests
{
    [Fact]
    public async Task EveryCommandAndFlagInTheDocs_Exists()
    {
        Match[] mentions =
        [
            .. Directory
                .GetFiles(RepositoryFiles.PathOf("docs"), "*.md", SearchOption.AllDirectories)
                .SelectMany(page => Command().Matches(File.ReadAllText(page))),
        ];

        Assert.NotEmpty(mentions);
        foreach (Match mention in mentions)
        {
            string command = mention.Groups["command"].Value;
            using var help = new StringWriter();
            await Tool.RunUntilAsync([.. command.Split(' '), "--help"], help, TextWriter.Null, "", TestContext.Current.CancellationToken);

            // The usage line repeats only the words that the tool recognized.
            Assert.Matches($@"Usage:\s+\S+ {command} ", help.ToString());
            Assert.All(Flag().Matches(mention.Value), flag => Assert.Contains(flag.Value, help.ToString(), StringComparison.Ordinal));
        }
    }

    [GeneratedRegex(
        @"(?<=`|  |\| |^)streamcoord (?<command>apply|export|produce|consume|get|search|find|completion|connect|[a-z]+( [a-z][a-z-]+)?)"
            + @"[^`|#\n]*",
        RegexOptions.Multiline
    )]
    private static partial Regex Command();

    [GeneratedRegex("--[a-z-]+")]
    private static partial Regex Flag();
}
