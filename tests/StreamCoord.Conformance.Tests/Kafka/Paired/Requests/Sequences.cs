namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>Generates sequences of requests. Each has a theme, so that its requests build on each other. Stateless.</summary>
internal static class Sequences
{
    public const int Length = 50;

    private static readonly RequestKind[] Topics = [TopicRequests.Create, TopicRequests.Delete, TopicRequests.Grow, TopicRequests.Metadata];

    private static readonly RequestKind[] Reads = [LogRequests.Fetch, LogRequests.Fetch, LogRequests.ListOffsets];

    private static readonly RequestKind[] Offsets = [GroupRequests.Commit, GroupRequests.FetchOffsets];

    // Topics are created in a version that returns their ids. An assignment could not be matched without them.
    private static readonly RequestKind[] Groups =
    [
        TopicRequests.Create.From(7),
        TopicRequests.Delete,
        TopicRequests.Grow,
        .. Times(3, Offsets),
        GroupRequests.DeleteOffsets,
        GroupRequests.Delete,
        GroupRequests.List,
        GroupRequests.FindCoordinator,
        GroupRequests.DescribeClassic,
        GroupRequests.DescribeConsumer,
        GroupRequests.DescribeShare,
        GroupRequests.DescribeStreams,
    ];

    private static readonly RequestKind[] Transactions =
    [
        .. Topics,
        .. Times(3, Reads),
        .. Times(
            2,
            TransactionRequests.Init,
            TransactionRequests.Describe,
            TransactionRequests.DescribeProducers,
            GroupRequests.FetchOffsets
        ),
        TransactionRequests.List,
        LogRequests.Produce,
        LogRequests.DeleteRecords,
        GroupRequests.Commit,
    ];

    private static readonly RequestKind[] Patterns =
    [
        TopicRequests.Create.From(7),
        .. Times(2, PatternRequests.Deny, PatternRequests.Init),
        PatternRequests.Allow,
        .. Times(5, PatternRequests.Subscribe),
        .. Times(12, PatternRequests.List),
    ];

    // A client keeps to one flow of transactions, and to topic names or topic ids within a fetch session.
    private static readonly (RequestKind[] First, RequestKind[] Then)[] Themes =
    [
        ([], [.. Topics, .. Times(5, LogRequests.Produce), .. Times(3, Reads), LogRequests.DeleteRecords, LogRequests.EpochEnd]),
        ([], [.. Topics, .. Times(5, LogRequests.Produce), .. Times(8, LogRequests.FetchInSession.UpTo(12)), LogRequests.DeleteRecords]),
        ([], [.. Topics, .. Times(5, LogRequests.Produce), .. Times(8, LogRequests.FetchInSession.From(13)), LogRequests.DeleteRecords]),
        (
            [TransactionRequests.InitIdempotent],
            [
                .. Topics,
                .. Times(8, TransactionRequests.ProduceIdempotent),
                .. Reads,
                TransactionRequests.InitIdempotent,
                TransactionRequests.DescribeProducers,
                TransactionRequests.WriteMarkers,
                LogRequests.DeleteRecords,
            ]
        ),
        (
            [TopicRequests.CreateKept, GroupRequests.Begin, TransactionRequests.Begin],
            [
                .. Transactions,
                .. Times(7, TransactionRequests.AddPartitions, TransactionRequests.Produce.UpTo(11)),
                .. Times(4, TransactionRequests.End.UpTo(4)),
                .. Times(3, TransactionRequests.AddOffsets, TransactionRequests.CommitOffsets.UpTo(4)),
            ]
        ),
        (
            [TopicRequests.CreateKept, GroupRequests.Begin, TransactionRequests.Begin],
            [
                .. Transactions,
                .. Times(8, TransactionRequests.Produce.From(12)),
                .. Times(4, TransactionRequests.End.From(5), TransactionRequests.CommitOffsets.From(5)),
            ]
        ),
        (
            [TopicRequests.CreateKept],
            [
                .. Groups,
                .. Times(9, ClassicRequests.Join),
                .. Times(5, ClassicRequests.Sync),
                .. Times(2, ClassicRequests.Heartbeat, ClassicRequests.Leave, GroupRequests.DescribeClassic),
            ]
        ),
        ([TopicRequests.CreateKept], [.. Groups, .. Times(14, HeartbeatRequests.Consumer), .. Times(2, GroupRequests.DescribeConsumer)]),
        (
            [TopicRequests.CreateKept],
            [
                .. Groups.Where(kind => kind != TopicRequests.Delete),
                .. Times(10, HeartbeatRequests.Streams),
                .. Times(2, GroupRequests.DescribeStreams),
            ]
        ),
        ([TopicRequests.CreateKept], [.. Groups, .. Times(4, HeartbeatRequests.Share, GroupRequests.DescribeShare)]),
        (
            [ShareRequests.Begin],
            [
                .. Topics,
                .. Times(3, ShareRequests.AlterOffsets, ShareRequests.DescribeOffsets),
                ShareRequests.DeleteOffsets,
                LogRequests.Produce,
                GroupRequests.Delete,
            ]
        ),
        ([ShareRequests.Begin], [.. Times(3, LogRequests.Produce, ShareRequests.Fetch), .. Times(2, ShareRequests.Acknowledge)]),
        (
            [],
            [
                .. Times(2, Topics),
                .. Times(2, ConfigRequests.Describe, ConfigRequests.Alter, LogRequests.Produce),
                ConfigRequests.Replace,
                ConfigRequests.List,
                TopicRequests.DescribePartitions,
                TopicRequests.Elect,
                TopicRequests.Reassign,
                TopicRequests.ListReassignments,
                TopicRequests.DescribeDirectories,
                TopicRequests.MoveToDirectory,
                LogRequests.DeleteRecords,
            ]
        ),
        (
            [],
            [
                .. ClusterRequests.All,
                .. SecurityRequests.Refused,
                .. Times(
                    2,
                    SecurityRequests.CreateAcls,
                    SecurityRequests.DescribeAcls,
                    SecurityRequests.DeleteAcls,
                    SecurityRequests.AlterQuotas,
                    SecurityRequests.DescribeQuotas,
                    SecurityRequests.AlterCredentials,
                    SecurityRequests.DescribeCredentials
                ),
            ]
        ),
        (
            [CompressionRequests.Begin],
            [.. Times(6, CompressionRequests.Produce), .. Times(2, CompressionRequests.Configure, CompressionRequests.Fetch)]
        ),
        ([TopicRequests.CreateKept, .. Times(8, PatternRequests.Init)], Patterns),
        (
            [TopicRequests.CreateKept, GroupRequests.Begin, TransactionRequests.Begin, TransactionRequests.AddOffsets],
            [
                TopicRequests.Grow,
                GroupRequests.FetchOffsets,
                TransactionRequests.AddOffsets,
                TransactionRequests.End.UpTo(4),
                .. Times(12, HeartbeatRequests.Consumer),
                .. Times(4, EpochRequests.Commit, EpochRequests.CommitInTransaction),
            ]
        ),
    ];

    /// <summary>The same seed gives the same steps, in any of the given versions. Consecutive seeds take the themes in turn.</summary>
    public static Step[] Generate(int seed, IReadOnlySet<ApiVersion> versions)
    {
        var random = new Random(seed);
        (RequestKind[] first, RequestKind[] then) = Themes[(uint)seed % Themes.Length];
        bool isLimited = then == Patterns;
        then = [.. then.Where(kind => VersionsOf(kind).Length > 0)];
        int pipelinedPercent = random.GetItems([0, 50, 100], 1)[0];
        RequestKind[] kinds = [TopicRequests.Begin, .. first, .. random.GetItems(then, Length - 1 - first.Length)];
        return
        [
            .. kinds.Select(
                (kind, index) =>
                    new Step(kind, random.GetItems(VersionsOf(kind), 1)[0].Version, random.Next(), random.Next(100) < pipelinedPercent)
                    {
                        IsLast = index == Length - 1,
                        IsLimited = isLimited,
                    }
            ),
        ];

        ApiVersion[] VersionsOf(RequestKind kind) =>
            [.. ApiVersion.Range(kind.Key, kind.VersionMin, kind.VersionMax).Where(versions.Contains)];
    }

    private static IEnumerable<RequestKind> Times(int count, params RequestKind[] kinds) =>
        Enumerable.Repeat(kinds, count).SelectMany(same => same);
}
