using System.Text.RegularExpressions;

namespace StreamCoord.Architecture.Tests;

/// <summary>The tool and the console take the URL and the method of every request from the routes in StreamCoord.Api.</summary>
public sealed partial class RouteUseTests
{
    private const string OtherApi = "src/StreamCoord.Cli/Kubernetes/KubernetesApi.cs";

    private static readonly string[] Files =
    [
        .. Repository.Files("src/StreamCoord.Cli", ".cs").Except([OtherApi]),
        .. Repository.Files("src/StreamCoord.Console", ".cs"),
        .. Repository.Files("src/StreamCoord.Console", ".razor"),
    ];

    [Fact]
    public void NoRequest_IsSpeltByHand() =>
        Assert.Empty(from path in Files from line in Repository.CodeLines(path) where IsByHand(line.Text) select $"{path}:{line.Number}");

    [Theory]
    [InlineData("""<Live T="Overview" Path="/v1/overview" />""")]
    [InlineData("""string url = $"/subjects/{name}";""")]
    [InlineData("""string url = $"{QueueApi.Describe(name).Url}/workers";""")]
    [InlineData("""string url = ApiClient.Query(route.Url, ("limit", 1));""")]
    [InlineData("""<Why Path="@($"{Path}/tasks")" />""")]
    [InlineData("""await registry.FindAsync("contexts", stop);""")]
    [InlineData("await api.SendAsync(HttpMethod.Delete, url, null, stop);")]
    public void ARequestByHand_IsFound(string code) => Assert.True(IsByHand(code));

    private static bool IsByHand(string code) => ApiPath().IsMatch(code) || ExtendedUrl().IsMatch(code) || UntypedCall().IsMatch(code);

    [GeneratedRegex("""(?<!@page )"(/?v[13]/|/(topics|brokers|consumers|commands|health|metrics|subjects|schemas|config|mode)\b)""")]
    private static partial Regex ApiPath();

    [GeneratedRegex("""\.Url(\}[/?&:]| \+)|\bQuery\([^"]*\.Url\b|Path="@\(\$""")]
    private static partial Regex ExtendedUrl();

    [GeneratedRegex("""\bHttpMethod\.(Post|Put|Patch|Delete|Get,)|new HttpRequestMessage|\.GetAsync\b|\.FindAsync(<.*>)?\(\$?["]""")]
    private static partial Regex UntypedCall();
}
