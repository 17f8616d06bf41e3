using System.Text.RegularExpressions;

namespace StreamCoord.Architecture.Tests;

/// <summary>Enforces the layers of StreamCoord.Grains (see docs/ARCHITECTURE.md). Each uses only itself and earlier ones.</summary>
public sealed partial class LayerTests
{
    private const string Project = "src/StreamCoord.Grains";

    /// <summary>The four layers, then each feature, and last the folder that registers services of several layers.</summary>
    private static readonly string[] Layers =
    [
        "Node",
        "Logs",
        "Tree",
        "Broker",
        "Features/Transactions",
        "Features/Groups",
        "Features/Shares",
        "Features/SchemaStore",
        "Features/Mirrors",
        "Features/Encryption",
        "Features/Tiering",
        "Features/Tables",
        "Features/Backups",
        "Features/Undo",
        "Features/Figures",
        "Features/Teams",
        "Features/Limits",
        "Features/Problems",
        "Features/Logging",
        "Features/ClientMetrics",
        "Features/Balancing",
        "Features/Apps",
        "Hosting",
    ];

    private static readonly Source[] Sources =
    [
        .. Repository
            .Files(Project, ".cs")
            .Select(path => new Source(
                path[(Project.Length + 1)..],
                string.Join('\n', Repository.CodeLines(path).Select(line => line.Text))
            )),
    ];

    [Fact]
    public void EveryFile_IsInALayer() => Assert.Empty(Sources.Where(source => source.Layer < 0).Select(source => source.Path));

    [Fact]
    public void NoLayer_UsesALaterOne() => Assert.Empty(Sources.SelectMany(FindUpwardReferences));

    [Theory]
    [InlineData("using StreamCoord.Grains.Topics;\nnamespace StreamCoord.Grains.Replicas;\nTopicStore store;", "TopicStore")]
    [InlineData("namespace StreamCoord.Grains.Replicas;\nTopics.TopicStore store;", "TopicStore")]
    [InlineData("namespace StreamCoord.Grains.Topics;\nTopicStore store; TopicOptions options;", "TopicStore")]
    [InlineData("using StreamCoord.Grains.Groups;\nnamespace StreamCoord.Grains.Replicas;\nsilo.AddGroups(options);", "AddGroups")]
    public void AnUpwardReference_IsFound(string code, string name) =>
        Assert.Contains($" uses {name} ", Assert.Single(FindUpwardReferences(new Source("Logs/New.cs", code))), StringComparison.Ordinal);

    [Fact]
    public void StartupStages_AreNamedInOneFile() =>
        Assert.Equal(
            ["Node/Startup/StartupStage.cs"],
            Sources.Where(source => source.Words.Contains("ServiceLifecycleStage")).Select(source => source.Path)
        );

    // Usings alone do not decide it, because a public type keeps its namespace in whichever layer it is.
    private static IEnumerable<string> FindUpwardReferences(Source user) =>
        from used in Sources
        where used.Layer > user.Layer
        from name in used.Declared
        where user.Words.Contains(name) && user.Sees(used.Namespace, name)
        select $"{user.Path} uses {name} of {used.Path}";

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceLine();

    [GeneratedRegex(
        @"^(public|internal) [a-z ]*(class|interface|enum|record|struct|delegate \S+) (?<name>[A-Z]\w*)| (?<name>\w+)(<\w+>)?\(\s*this ",
        RegexOptions.Multiline
    )]
    private static partial Regex TypeOrExtension();

    private sealed record Source(string Path, string Code)
    {
        public int Layer { get; } = Array.FindIndex(Layers, layer => Path.StartsWith($"{layer}/", StringComparison.Ordinal));

        public string Namespace { get; } = NamespaceLine().Match(Code).Groups[1].Value;

        public HashSet<string> Words { get; } = [.. Word().Matches(Code).Select(word => word.Value)];

        public HashSet<string> Declared { get; } = [.. TypeOrExtension().Matches(Code).Select(match => match.Groups["name"].Value)];

        public bool Sees(string space, string name) =>
            Code.Contains($"using {space};", StringComparison.Ordinal)
            || $"{Namespace}.".StartsWith($"{space}.", StringComparison.Ordinal)
            || Code.Contains($"{space.Split('.')[^1]}.{name}", StringComparison.Ordinal);
    }
}
