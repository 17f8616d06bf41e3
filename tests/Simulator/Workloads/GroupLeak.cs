using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Keeps creating groups. A refused one must leave nothing behind, and an admitted one must never be refused later.</summary>
internal sealed class GroupLeak(Cluster cluster, bool hasEchoes) : Workload(cluster, "leak", pauseMs: 100)
{
    private const long Committed = 7;

    private readonly List<string> _admitted = [];
    private Guid _topicId;
    private int _refusedCount;

    public override IEnumerable<(string Name, int Count)> Activity => [("refused groups", _refusedCount)];

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, partitionCount: 1);
        _topicId = (await Client.DescribeAsync(Name)).TopicId;
    }

    protected override async Task RunRoundAsync()
    {
        (string group, int failureCount) = ($"{Name}-{RoundCount}", Client.FailureCount);
        if ((await Client.CommitAsync(group, _topicId, Committed, ErrorCode.PolicyViolation)).Error == ErrorCode.None)
        {
            _admitted.Add(group);
        }
        else if (Client.FailureCount == failureCount)
        {
            _refusedCount++;
            // An echo is another attempt, like a retry. A coordinator with room may admit it.
            Client.Require(await Client.FetchOffsetAsync(group, Name) == -1 || hasEchoes, $"Group {group} was refused, but has an offset.");
        }
        string earlier = World.Pick(_admitted.ToArray());
        Client.Require(await Client.FetchOffsetAsync(earlier, Name) == Committed, $"Group {earlier} has lost its offset.");
        await Client.CommitAsync(earlier, _topicId, Committed);
    }
}
