using System.Text.RegularExpressions;
using StreamCoord.TestSupport;

namespace StreamCoord.Packaging.Tests;

/// <summary>Follows the README in a fresh clone. Its second command is the gate's.</summary>
public sealed partial class FirstHourTests(PackageFeed feed)
{
    // The tests install ZooKeeper's library, without its scripts.
    private const string ZkCli =
        "java -cp /usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar org.apache.zookeeper.ZooKeeperMain";

    [Fact]
    public async Task OneBuild_RunsTheReadmesExample_AndTheSiteHasNoBrokenLink()
    {
        string readme = await File.ReadAllTextAsync(RepositoryFiles.PathOf("README.md"), TestContext.Current.CancellationToken);
        string[] blocks = [.. CodeBlock().Matches(readme).Select(block => block.Value)];
        var (commands, tool, http, clients, pathInPowerShell) = (blocks[0], blocks[1], blocks[2], blocks[3], blocks[4]);
        clients = clients.Replace("zkCli.sh", ZkCli);
        await using var clone = new InstalledTool();
        await clone.Shell.RunAsync("git", "clone", feed.Origin, ".");

        // With the user's own cache of packages.
        await clone.StartAsync("sh", "-c", $"unset NUGET_PACKAGES; exec {commands.Split('\n')[0]}");
        Assert.Matches(@"(?s)hello\n.*blue", await clone.RunScriptAsync(tool));
        Assert.Matches(@"(?s)""value"":""buy tea"".*""text"":""large""", await clone.RunScriptAsync(http));
        Assert.Matches(@"(?s)hello\n.*greetings, notes\]", await clone.RunScriptAsync(clients));

        await clone.RunScriptAsync("docs/site/build.sh");
        string index = await clone.RunScriptAsync("cat artifacts/site/index.json");
        Assert.All(["docs/concepts.html", "api/StreamCoord.Client.Producer.html"], page => Assert.Contains(page, index));

        // Last, because it skips the test without PowerShell. The steps run again, so their znodes need other names.
        await clone.RunPowerShellAsync(commands.Split('#')[0] + "--help");
        string steps = pathInPowerShell + tool[tool.IndexOf('\n', StringComparison.Ordinal)..] + http + clients;
        Assert.Matches(
            @"(?s)blue.*""text"":""large"".*hello\nhello\n.*greetings, notes\]",
            await clone.RunPowerShellAsync(steps.Replace("/color", "/shade").Replace("/size", "/width"))
        );
    }

    [GeneratedRegex("(^    .+\n)+", RegexOptions.Multiline)]
    private static partial Regex CodeBlock();
}
