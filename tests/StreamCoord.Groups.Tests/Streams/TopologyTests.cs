using StreamCoord.Groups.Streams;
using static StreamCoord.Groups.Tests.Streams.StreamsHarness;

namespace StreamCoord.Groups.Tests.Streams;

/// <summary>The partition counts and statuses are those that Kafka 4.3 gives.</summary>
public sealed class TopologyTests
{
    private static readonly Dictionary<string, Subtopology[]> Invalid = new()
    {
        ["has a partition count"] = [Part("0", ["in"], changelogs: [Topic("log", 2)])],
        ["internal topic of the cluster"] = [Part("0", ["__consumer_offsets"])],
        ["a b"] = [Part("0", ["a b"])],
        ["has no source topics"] = [Part("0", [], sinks: ["r"]), Part("1", [], [Topic("r")])],
        ["leads to repartition topic 'r'"] = [Part("0", [], [Topic("r", 3)])],
        ["leads to repartition topic 'loop'"] = [Part("0", [], [Topic("loop")], ["loop"])],
        ["Subtopology '0' occurs twice"] = [Part("0", ["a"]), Part("0", ["b"])],
        ["Input topic 'a' occurs twice"] = [Part("0", ["a"]), Part("1", ["a"])],
        ["does not read"] = [Part("0", ["a"], joined: new([1], []))],
        ["must have 1 to"] = [Part("0", ["a"], sinks: ["r"]), Part("1", [], [Topic("r", int.MaxValue)])],
        ["subtopologies, and the limit"] = [.. Enumerable.Range(0, 1_001).Select(index => Part($"{index}", [$"t{index}"]))],
        ["topics and settings"] = [Part("0", [.. Enumerable.Range(0, 50_001).Select(index => $"t{index}")])],
    };

    public static TheoryData<string> Reasons => [.. Invalid.Keys];

    [Theory, MemberData(nameof(Reasons))]
    public void AnInvalidTopology_IsRefusedWithItsReason(string reason)
    {
        StreamsHeartbeatReply reply = new StreamsHarness().Send(Joining("m", topology: new(0, Invalid[reason])));

        Assert.Equal(ErrorCode.StreamsInvalidTopology, reply.Error);
        Assert.Contains(reason, reply.Message);
    }

    [Fact]
    public void InternalTopics_FollowTheLargestInput_ThroughAChain() =>
        Assert.Equal(
            "last=3 log=3 middle=3",
            Missing(
                Part("2", [], [Topic("last")], changelogs: [Topic("log")]),
                Part("1", [], [Topic("middle")], ["last"]),
                Part("0", ["two", "three"], sinks: ["middle"])
            )
        );

    [Fact]
    public void AStatedCount_Holds_ForTheTopicsAfterIt() =>
        Assert.Equal(
            "log=1 next=1 one=1",
            Missing(
                Part("0", ["three"], sinks: ["one"]),
                Part("1", [], [Topic("one", 1)], ["next"], [Topic("log")]),
                Part("2", [], [Topic("next")])
            )
        );

    [Fact]
    public void ARepartitionTopic_TakesTheCountOfWhatItIsJoinedWith()
    {
        Subtopology[] writers = [Part("0", ["two"], sinks: ["a"]), Part("1", ["three"], sinks: ["b"])];

        Assert.Equal("a=3 log=3", Missing(writers[0], Part("2", ["three"], [Topic("a")], [], [Topic("log")], new([0], [0]))));
        Assert.Equal("a=3 b=3", Missing([.. writers, Part("2", [], [Topic("a"), Topic("b")], joined: new([], [0, 1]))]));
        Assert.Equal("a=1 b=1", Missing([.. writers, Part("2", [], [Topic("a", 1), Topic("b")], joined: new([], [0, 1]))]));
    }

    [Fact]
    public void ASourceThatIsItsOwnChangelog_NeedsNoTopic() =>
        Assert.Null(Lay(Part("0", ["two", "three"], changelogs: [Topic("two")])).Problem);

    [Fact]
    public void AMissingSource_HidesTheOtherProblems()
    {
        TopologyLayout layout = Lay(Part("0", ["two", "typo"], changelogs: [Topic("log")]));

        Assert.Equal(new(StreamsStatusCode.MissingSourceTopics, "Source topics are missing: typo. Create them."), layout.Problem);
        Assert.Empty(layout.MissingTopics);
        Assert.Empty(layout.Tasks);
    }

    [Fact]
    public void WrongPartitionCounts_AreNamed_AndNothingIsCreated()
    {
        TopologyLayout[] layouts =
        [
            Lay(Part("0", ["two", "three"], changelogs: [Topic("log")], joined: new([0, 1], []))),
            Lay(Part("0", ["three"], changelogs: [Topic("log"), Topic("two")])),
            Lay(Part("0", ["two"], sinks: ["r"]), Part("1", [], [Topic("r", TopologyLayout.TasksMax)])),
        ];

        Assert.All(layouts, layout => Assert.Equal(StreamsStatusCode.IncorrectlyPartitionedTopics, layout.Problem?.Code));
        Assert.All(layouts, layout => Assert.Empty(layout.MissingTopics));
        Assert.Contains("'two' and 'three' are joined, but have 2 and 3", layouts[0].Problem!.Detail);
        Assert.Contains("'two' has 2 partitions, but the source topics need 3", layouts[1].Problem!.Detail);
        Assert.Contains("100002 tasks", layouts[2].Problem!.Detail);
    }

    [Fact]
    public void ATask_ReadsOnlyThePartitionsThatExist()
    {
        TopologyLayout layout = Lay(Part("0", ["two", "three"]));

        Assert.Equal("0_0 0_1 0_2", Show(layout.Tasks));
        Assert.Equal([new TopicPartition("three", 2)], layout.InputsOf(new("0", 2)));
    }

    private static TopologyLayout Lay(params Subtopology[] parts)
    {
        Assert.Null(TopologyChecks.Check(new(0, parts)));
        return new TopologyLayout(new(0, parts), new StreamsHarness().With(2, "two").With(3, "three").Image);
    }

    private static string Missing(params Subtopology[] parts) =>
        string.Join(' ', Lay(parts).MissingTopics.Select(topic => $"{topic.Name}={topic.Partitions}").Order(StringComparer.Ordinal));
}
