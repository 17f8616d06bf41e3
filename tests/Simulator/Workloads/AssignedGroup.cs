using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Members join and leave a group whose coordinator assigns. No partition may have two owners, and each gets one.</summary>
internal abstract class AssignedGroup(Cluster cluster, string name) : Workload(cluster, name, pauseMs: 100)
{
    private const int PartitionCount = 3;
    private const int Leaving = -1;

    // Less than the coordinator's 45 s, so that a member gives up its partitions before it is expelled.
    private const int SessionMs = 40_000;

    private readonly Member[] _members = [new(), new(), new()];
    private int _assignmentCount;

    public override IEnumerable<(string Name, int Count)> Activity => [($"assignments of {Name}", _assignmentCount)];

    protected static ErrorCode[] Expelled { get; } = [ErrorCode.UnknownMemberId, ErrorCode.FencedMemberEpoch, ErrorCode.GroupIdNotFound];

    protected Guid TopicId { get; private set; }

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, PartitionCount);
        TopicId = (await Client.DescribeAsync(Name)).TopicId;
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

    /// <summary>Sends a heartbeat. The assignment is null if it has not changed.</summary>
    protected abstract Task<(ErrorCode Error, int Epoch, int[]? Assigned)> SendAsync(string memberId, int epoch, IReadOnlyList<int> owned);

    private async Task BeatAsync(Member member, bool leaves)
    {
        (double sentMs, int failureCount, bool joins) = (World.NowMs, Client.FailureCount, member.Epoch == 0);
        member.Id = joins ? $"{World.NewGuid():n}" : member.Id;
        member.Owned = leaves ? [] : member.Owned;
        int sentEpoch = leaves && !joins ? Leaving : member.Epoch;
        (ErrorCode error, int epoch, int[]? assigned) = await SendAsync(member.Id, sentEpoch, member.Owned);
        // As in Kafka, a group without offsets is deleted when its last member has gone.
        bool mayBeDeleted = !joins && _members.All(each => each.Epoch == 0 || each.ExpiresMs <= World.NowMs || (each == member && leaves));
        Client.Require(error != ErrorCode.GroupIdNotFound || mayBeDeleted, "A group with a live member is not found.");
        if (error != ErrorCode.None || sentEpoch == Leaving)
        {
            (member.Epoch, member.Owned) = (0, []);
            return;
        }
        // As in Kafka, a late heartbeat that names what the member owned earlier gives up the rest. The coordinator accepts one of the
        // member's present or previous epoch, and any attempt to join.
        member.MayRejoin = joins ? Client.FailureCount > failureCount : member.MayRejoin;
        member.LateEpoch =
            Client.FailureCount > failureCount ? sentEpoch
            : joins ? null
            : member.LateEpoch;
        member.PreviousEpoch = epoch != member.Epoch ? member.Epoch : member.PreviousEpoch;
        _assignmentCount += epoch != member.Epoch ? 1 : 0;
        (member.Epoch, member.ExpiresMs) = (epoch, sentMs + SessionMs);
        member.Owned = assigned ?? member.Owned;
        Client.Note($"{member.Id} owns [{string.Join(' ', member.Owned)}] in epoch {member.Epoch}");
        int[] owned = [.. _members.Where(each => each.ExpiresMs > World.NowMs && !each.MayHaveGivenUp).SelectMany(each => each.Owned)];
        Client.Require(owned.Distinct().Count() == owned.Length, "Two members own the same partition.");
    }

    private sealed class Member
    {
        public string Id { get; set; } = "";

        public int Epoch { get; set; }

        public IReadOnlyList<int> Owned { get; set; } = [];

        public double ExpiresMs { get; set; }

        public int PreviousEpoch { get; set; }

        /// <summary>The epoch of the last heartbeat that got no response.</summary>
        public int? LateEpoch { get; set; }

        public bool MayRejoin { get; set; }

        public bool MayHaveGivenUp => MayRejoin || LateEpoch >= PreviousEpoch;
    }
}
