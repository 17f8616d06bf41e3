using System.Text.RegularExpressions;

namespace StreamCoord.Architecture.Tests;

/// <summary>
/// Checks that the names and links in the Markdown pages exist. Options and routes are looked up in the pages that are generated from the
/// code. Commands are checked in StreamCoord.Cli.Tests.
/// </summary>
public sealed partial class DocumentTests
{
    private const int ColumnsMax = 120;

    private static readonly string[] Pages =
    [
        "README.md",
        "CHANGELOG.md",
        "CONTRIBUTING.md",
        .. Repository.Files("docs", ".md"),
        .. Repository.Files("src", ".md"),
    ];

    /// <summary>Names that belong to other products.</summary>
    private static readonly string[] ForeignNames = ["KafkaProducer", "LoadBalancer", "NodePort", "ReadLock"];

    /// <summary>Options of the last release, which only the upgrade steps may name.</summary>
    private static readonly string[] RemovedOptions =
    [
        "Balance:TrafficWindowMs",
        "ClientMetrics:ClientsMax",
        "Groups:LoadWaitMs",
        "Log:GroupBytesMax",
        "Log:QueuedBytesMax",
        "Tables:CommitBytes",
        "Tables:FileBytes",
        "Tables:SnapshotGraceMs",
        "Transactions:LoadWaitMs",
        "Transactions:SettleWaitMs",
        "ZooKeeper:OutstandingBytesMax",
    ];

    [Fact]
    public void TypesAndMembers_Exist()
    {
        HashSet<string> known =
        [
            .. ForeignNames,
            .. Repository
                .Files("src", ".cs")
                .Concat(Repository.Files("tests", ".cs"))
                .SelectMany(Repository.CodeLines)
                .SelectMany(line => Word().Matches(line.Text))
                .Select(word => word.Value),
        ];

        // The monitoring page names Kafka's JMX metrics; MetricNamesTests checks ours.
        AssertAll(CodeName(), (page, name) => page == "docs/operating/monitoring.md" || name.Split('.').All(known.Contains));
    }

    [Fact]
    public void Options_Exist()
    {
        HashSet<string> known = [.. Find(OptionRow(), "docs/operating/configuration.md")];
        HashSet<string> sections = [.. known.Select(key => key.Split(':')[0])];

        Assert.Contains("Kafka:Endpoint", known);
        AssertAll(Option(), (page, key) =>
            known.Contains(key.Replace("__", ":", StringComparison.Ordinal))
            || !sections.Contains(key.Split(':', '_')[0])
            || (page == "CHANGELOG.md" && RemovedOptions.Contains(key))
        );
    }

    [Fact]
    public void Routes_Exist()
    {
        Regex[] known =
        [
            .. Find(RouteRow(), "docs/protocol/http.md")
                .Select(route => ToPattern(route.Replace("…", "/v3/clusters/{cluster}", StringComparison.Ordinal))),
        ];

        AssertAll(Route(), (_, route) => known.Any(pattern => pattern.IsMatch(route)));

        static Regex ToPattern(string route) =>
            new($"^{RouteParameter().Replace(route.Replace("/{path}", "(/.*)?", StringComparison.Ordinal), "[^/]+")}$");
    }

    [Fact]
    public void Links_LeadToFiles() =>
        AssertAll(Link(), (page, target) => Path.Exists(Path.Combine(Repository.Root, Path.GetDirectoryName(page)!, target)));

    [Fact]
    public void TheFrontPage_LeadsToEveryPage() =>
        Assert.Empty(
            Repository
                .Files("docs", ".md")
                .Where(page => !page.StartsWith("docs/adr/", StringComparison.Ordinal))
                .Except(Find(Link(), "docs/README.md").Append("README.md").Select(target => $"docs/{target}"))
        );

    [Fact]
    public void Prose_IsWrapped() =>
        Assert.All(Pages, page =>
            Assert.DoesNotContain(CodeOrTable().Replace(Repository.Read(page), "").Split('\n'), line => line.Length > ColumnsMax)
        );

    private static IEnumerable<string> Find(Regex pattern, string page) =>
        pattern.Matches(Repository.Read(page)).Select(match => match.Groups["name"].Value);

    private static void AssertAll(Regex pattern, Func<string, string, bool> exists)
    {
        (string Page, string Name)[] mentions = [.. Pages.SelectMany(page => Find(pattern, page).Select(name => (page, name)))];
        string unknown = string.Join('\n', mentions.Distinct().Where(mention => !exists(mention.Page, mention.Name)));

        Assert.NotEmpty(mentions);
        Assert.True(unknown.Length == 0, $"Not found:\n{unknown}");
    }

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();

    [GeneratedRegex(@"`(?<name>[A-Z]+[a-z][A-Za-z0-9]*(\.[A-Z]\w*)*)[`(<]")]
    private static partial Regex CodeName();

    [GeneratedRegex(@"^\| `(?<name>[\w:]+)`", RegexOptions.Multiline)]
    private static partial Regex OptionRow();

    [GeneratedRegex("(`(?!StreamCoord)|StreamCoord(:|__))(?<name>[A-Z][A-Za-z]+((:|__)[A-Z][A-Za-z]+)+)")]
    private static partial Regex Option();

    [GeneratedRegex(@"(?<=^\| [^|\n]*)(?<name>(/v[13]|…)/[^\s`]+)", RegexOptions.Multiline)]
    private static partial Regex RouteRow();

    [GeneratedRegex(@"(8080|[` ])(?<name>/v[13]/[\w/:${}-]+)")]
    private static partial Regex Route();

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex RouteParameter();

    [GeneratedRegex(@"\]\((?!https?:)(?<name>[^)#]+)")]
    private static partial Regex Link();

    [GeneratedRegex(@"^```[\s\S]*?^```|^(\||    ).*", RegexOptions.Multiline)]
    private static partial Regex CodeOrTable();
}
