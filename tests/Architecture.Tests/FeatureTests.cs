using System.Text.RegularExpressions;

namespace StreamCoord.Architecture.Tests;

/// <summary>Keeps each feature's declaration in its own folder (see "Adding a feature" in docs/ARCHITECTURE.md).</summary>
public sealed partial class FeatureTests
{
    private const string Root = "src/StreamCoord.Grains/Features";
    private const string Hosting = "src/StreamCoord.Grains/Hosting";

    public static TheoryData<string> Features => [.. Repository.Files(Root, ".cs").Select(path => path.Split('/')[3]).Distinct()];

    [Theory]
    [MemberData(nameof(Features))]
    public void AFeature_IsDeclaredInOneFile(string name) =>
        Assert.Equal(
            [$"{Root}/{name}/{name}Feature.cs"],
            Repository.Files($"{Root}/{name}", ".cs").Where(path => Declaration().IsMatch(Repository.Read(path)))
        );

    [Theory]
    [MemberData(nameof(Features))]
    public void Hosting_NamesOnlyTheDeclaration(string name) =>
        Assert.Equal([$"{name}Feature"], Find(InternalType(), $"{Root}/{name}").Intersect(Find(TypeUse(), Hosting)));

    private static IEnumerable<string> Find(Regex pattern, string folder) =>
        Repository
            .Files(folder, ".cs")
            .SelectMany(Repository.CodeLines)
            .SelectMany(line => pattern.Matches(line.Text))
            .Select(match => match.Groups["name"].Value);

    [GeneratedRegex(@": IFeature\b|\.Add(Singleton|Transient|\w*Participant)\b")]
    private static partial Regex Declaration();

    [GeneratedRegex(@"^internal [a-z ]+ (?<name>[A-Z]\w*)")]
    private static partial Regex InternalType();

    [GeneratedRegex(@"(?<!^using .*)\b(?<name>[A-Z]\w*)")]
    private static partial Regex TypeUse();
}
