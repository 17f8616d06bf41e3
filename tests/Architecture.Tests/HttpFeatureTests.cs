namespace StreamCoord.Architecture.Tests;

/// <summary>
/// Each folder of the HTTP gateway is a feature with one namespace, so a file has to name the other features that it uses. Common has
/// the root namespace, which all of them see.
/// </summary>
public sealed class HttpFeatureTests
{
    private const string Gateway = "StreamCoord.Gateway.Http";

    /// <summary>A folder may use only earlier ones.</summary>
    private static readonly string[] Folders =
    [
        "Common",
        "Schemas",
        "Records",
        "Topics",
        "Tables",
        "Groups",
        "Queues",
        "Mirrors",
        "Cluster",
        "Clients",
        "Security",
        "ZNodes",
        "Explanations",
        "Undo",
        "V2",
    ];

    private static readonly ILookup<string, string> Files = Repository.Files($"src/{Gateway}", ".cs").ToLookup(path => path.Split('/')[2]);

    [Fact]
    public void TheRoot_HasOnlyFeaturesAndThePublicTypes() =>
        Assert.Equal(
            ["HttpGateway.cs", "HttpGatewayOptions.cs", "HttpGatewayOptionsValidator.cs"],
            Files.Select(entry => entry.Key).Except(Folders)
        );

    [Fact]
    public void EveryFile_HasTheNamespaceOfItsFeature() =>
        Assert.Empty(
            from folder in Folders
            from path in Files[folder]
            let expected = folder == "Common" ? Gateway : $"{Gateway}.{folder}"
            where !Repository.Read(path).Contains($"namespace {expected};", StringComparison.Ordinal)
            select path
        );

    [Fact]
    public void AFeature_UsesOnlyEarlierOnes() =>
        Assert.Empty(
            from folder in Folders
            from path in Files[folder]
            let text = Repository.Read(path)
            from later in Folders.SkipWhile(other => other != folder).Skip(1)
            where Uses(text, later)
            select $"{path} uses {later}"
        );

    private static bool Uses(string text, string feature) =>
        Files[feature]
            .Select(path => $"{feature}.{Path.GetFileNameWithoutExtension(path)}")
            .Append($"{Gateway}.{feature}")
            .Any(name => text.Contains(name, StringComparison.Ordinal));
}
