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

    /// <summary>Lists that are spelled out drift apart. These files tell the kinds of an outage apart.</summary>
    [Fact]
    public void Outages_AreRecognizedInOnePlace() =>
        Assert.Equal(["Failures", "FailureTranslation", "FaultLogging", "MetadataStart", "SiloProgram"], FindFilesWith(OutageList()));

    /// <summary>
    /// Others use Retry, or repeat until they are stopped. In these files, the deadline belongs to a batch, is checked for Orleans, or
    /// spans attempts that differ.
    /// </summary>
    [Fact]
    public void CallsAreRepeatedUntilADeadline_InOnePlace() =>
        Assert.Equal(
            ["BatchSender", "ClusterLink", "KeyWriteResource", "QuorumAdministration", "Retry"],
            FindFilesWith(RetryPause()).Intersect(FindFilesWith(Deadline()))
        );

    /// <summary>Others use a ZNodeFollower or a ZNodeCache. The first two must act within the event, before any later read.</summary>
    [Fact]
    public void ServiceZNodes_AreFollowedInOnePlace() =>
        Assert.Equal(["BrokerRegistration", "ReplicaConfigs", "ZNodeFollower"], FindFilesWith(WatchSubscription()));

    /// <summary>RecordRemoval checks a topic's protection. The others follow a leader, repair damage or apply retention.</summary>
    [Fact]
    public void Records_AreRemovedInOnePlace() =>
        Assert.Equal(
            ["Impairment", "IncomingPushes", "LeaderTerm", "RecordRemoval", "ReplicaLeadership", "TierRetention", "TierWriter"],
            FindFilesWith(RecordRemoval())
        );

    /// <summary>Alerts and docs refer to the silo's log messages by their four-digit event id.</summary>
    [Fact]
    public void LogEventIds_AreUnique()
    {
        string[] ids = [.. Files.SelectMany(path => EventId().Matches(Repository.Read(path))).Select(match => match.Groups[1].Value)];

        Assert.NotEmpty(ids);
        Assert.Distinct(ids);
    }

    private static IEnumerable<string?> FindFilesWith(Regex code) =>
        Repository
            .Files("src", ".cs")
            .Where(path => Repository.CodeLines(path).Any(line => code.IsMatch(line.Text)))
            .Select(Path.GetFileNameWithoutExtension)
            .Order(StringComparer.OrdinalIgnoreCase);

    [GeneratedRegex(@"Task\.Delay\(.*\bRetry|[bB]ackoff\.WaitAsync\(")]
    private static partial Regex RetryPause();

    [GeneratedRegex(@"GetElapsedTime\(.*(Timeout|Limit|Patience|Deadline|\blimit)|DeliveryTimeoutMs\) - ")]
    private static partial Regex Deadline();

    [GeneratedRegex(@"[wW]atch\.(Changed|Interrupted) \+=")]
    private static partial Regex WatchSubscription();

    [GeneratedRegex(@"\bOrleansException\b(?!\()|DbException or TimeoutException|TimeoutException or DbException")]
    private static partial Regex OutageList();

    [GeneratedRegex(@"(Maintenance|Replication|Leadership|[tT]erm)\.(DeleteRecordsAsync|RaiseStartOffsetAsync|TruncateAsync)\(")]
    private static partial Regex RecordRemoval();

    [GeneratedRegex(@"\bpartial (class|struct|record)\b")]
    private static partial Regex PartialType();

    [GeneratedRegex(@"\[(LoggerMessage|LibraryImport|GeneratedRegex)\(|: JsonSerializerContext\b")]
    private static partial Regex GeneratedCode();

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b|#region\b")]
    private static partial Regex LeftOver();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(?:EventId = )?(\d{4}),")]
    private static partial Regex EventId();
}
