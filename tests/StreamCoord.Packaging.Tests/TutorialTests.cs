using System.Text.RegularExpressions;
using StreamCoord.TestSupport;

namespace StreamCoord.Packaging.Tests;

/// <summary>Follows docs/getting-started.md with the installed tool. Each shell block must print the text block after it.</summary>
public sealed partial class TutorialTests(PackageFeed feed)
{
    [Fact]
    public async Task EveryStep_PrintsWhatThePageShows()
    {
        string page = await File.ReadAllTextAsync(RepositoryFiles.PathOf("docs/getting-started.md"), TestContext.Current.CancellationToken);
        await using var tool = new InstalledTool();
        await tool.InstallAsync(feed.Folder);
        await tool.StartAsync();

        Assert.Equal(page.AsSpan().Count("```sh"), Step().Count(page));
        Assert.Matches(Step(), page);
        foreach (Match step in Step().Matches(page))
        {
            string script = step.Groups["script"].Value.Replace("python3", Prerequisite.PythonWithKazoo(), StringComparison.Ordinal);
            Assert.Contains(step.Groups["output"].Value, await tool.RunScriptAsync(script), StringComparison.Ordinal);
        }
    }

    [GeneratedRegex("```sh\n(?<script>[^`]+)```[^`]+```text\n(?<output>[^`]+)\n```")]
    private static partial Regex Step();
}
