using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Members join and leave a group of Kafka 4's protocol. No partition may have two owners, and in the end each has one.</summary>
internal sealed class ConsumerGroup(Cluster cluster) : Workload(cluster, "consumers", pauseMs: 100)
{
    private const int PartitionCount = 3;
    private const int Leaving = -1;

    // Less than the coordinator's 45 s, so that a member gives up its partitions before it is expelled.
    private const int SessionMs = 40_000;

    private readonly Member[] _members = [new(), new(), new()];
    private Guid _topicId;
    private int _assignmentCount;

    public override IEnumerable<(string Name, int Count)> Activity => [("assignments", _assignmentCount)];

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, PartitionCount);
        _topicId = (await Client.DescribeAsync(Name)).TopicId;
    }

    protected override Task RunRoundAsync() => BeatAsync(World.Pick(_members), leaves: World.Chance(10));

    protected override async Task CheckAsync()
    {
        while (_members.Any(member => member.Owned.Count != 1))
        {
            await BeatAsync(World.Pick(_members), leaves: false);
            await World.DelayAsync(300);
        }
    }

    private async Task BeatAsync(Member member, bool leaves)
    {
        (double sentMs, int failureCount, bool joins) = (World.NowMs, Client.FailureCount, member.Epoch == 0);
        member.Id = joins ? $"{World.NewGuid():n}" : member.Id;
        member.Owned = leaves ? [] : member.Owned;
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = Name,
            MemberId = member.Id,
            MemberEpoch = leaves && !joins ? Leaving : member.Epoch,
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = [Name],
            TopicPartitions = member.Owned is [] ? [] : [new() { TopicId = _topicId, Partitions = member.Owned }],
        };
        (ConsumerGroupHeartbeatResponse response, ErrorCode error) = await Client.AskAsync<ConsumerGroupHeartbeatResponse>(
            Route.Group(Name),
            request,
            1,
            each => each.ErrorCode,
            ErrorCode.UnknownMemberId,
            ErrorCode.FencedMemberEpoch
        );
        if (error != ErrorCode.None || request.MemberEpoch == Leaving)
        {
            (member.Epoch, member.Owned) = (0, []);
            return;
        }
        // As in Kafka, a late attempt to join says that the member owns nothing.
        member.MayRejoin = joins ? Client.FailureCount > failureCount : member.MayRejoin;
        _assignmentCount += response.MemberEpoch != member.Epoch ? 1 : 0;
        (member.Epoch, member.ExpiresMs) = (response.MemberEpoch, sentMs + SessionMs);
        member.Owned = response.Assignment is { } given ? [.. given.TopicPartitions.SelectMany(each => each.Partitions)] : member.Owned;
        Client.Note($"{member.Id} owns [{string.Join(' ', member.Owned)}] in epoch {member.Epoch}");
        int[] owned = [.. _members.Where(each => each.ExpiresMs > World.NowMs && !each.MayRejoin).SelectMany(each => each.Owned)];
        Client.Require(owned.Distinct().Count() == owned.Length, "Two members own the same partition.");
    }

    private sealed class Member
    {
        public string Id { get; set; } = "";

        public int Epoch { get; set; }

        public IReadOnlyList<int> Owned { get; set; } = [];

        public double ExpiresMs { get; set; }

        public bool MayRejoin { get; set; }
    }
}
