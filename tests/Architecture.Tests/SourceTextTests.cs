using System.Text.RegularExpressions;

namespace StreamCoord.Architecture.Tests;

/// <summary>Rules for source files that no analyzer checks. Banned APIs are in the BannedSymbols files.</summary>
public sealed partial class SourceTextTests
{
    private const int ColumnsMax = 140;

    private static readonly string[] Files =
    [
        .. Repository.Files("src", ".cs"),
        .. Repository.Files("src", ".razor"),
        .. Repository.Files("tests", ".cs"),
    ];

    /// <summary>The formatter wraps code, but not comments and strings.</summary>
    [Fact]
    public void Lines_FitTheLimitOfEditorConfig() =>
        Assert.All(Files, path => Assert.DoesNotContain(Repository.Read(path).Split('\n'), line => line.Length > ColumnsMax));

    [Fact]
    public void PartialTypes_AreForGeneratedCode() =>
        Assert.DoesNotContain(Files, path =>
            PartialType().IsMatch(Repository.Read(path)) && !GeneratedCode().IsMatch(Repository.Read(path))
        );

    [Fact]
    public void NothingIsLeftForLater() =>
        Assert.DoesNotContain(Files, path =>
            Path.GetFileNameWithoutExtension(path) != nameof(SourceTextTests) && LeftOver().IsMatch(Repository.Read(path))
        );

    /// <summary>Alerts and docs refer to the silo's log messages by their four-digit event id.</summary>
    [Fact]
    public void LogEventIds_AreUnique()
    {
        string[] ids = [.. Files.SelectMany(path => EventId().Matches(Repository.Read(path))).Select(match => match.Groups[1].Value)];

        Assert.NotEmpty(ids);
        Assert.Distinct(ids);
    }

    [GeneratedRegex(@"\bpartial (class|struct|record)\b")]
    private static partial Regex PartialType();

    [GeneratedRegex(@"\[(LoggerMessage|LibraryImport|GeneratedRegex)\(|: JsonSerializerContext\b")]
    private static partial Regex GeneratedCode();

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b|#region\b")]
    private static partial Regex LeftOver();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(\d{4}),")]
    private static partial Regex EventId();
}
