using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Tests.Consumer;

/// <summary>
/// Simulates a KIP-848 client that consumes its partitions until they are revoked. It is sometimes slow and loses messages.
/// </summary>
internal sealed class SimulatedConsumer(int number, IConsumerService group, Random random)
{
    /// <summary>
    /// The client stops consuming after this long without a response or with a pending revocation, because its session or rebalance timeout
    /// may have expired.
    /// </summary>
    private const int GiveUpMs = 25_000;

    private int _incarnation;
    private GroupEpoch _epoch;
    private string[] _topics = [];
    private long _heardMs;
    private long _toldMs = long.MaxValue;
    private bool _hasNews;

    public string Id => $"m{number}-{_incarnation}";

    public string? InstanceId { get; } = number % 4 == 0 ? $"i{number}" : null;

    public bool IsMember { get; private set; }

    /// <summary>The partitions being consumed.</summary>
    public PartitionSet Owned { get; private set; } = PartitionSet.Empty;

    /// <summary>The latest assignment received.</summary>
    public PartitionSet Wanted { get; private set; } = PartitionSet.Empty;

    /// <summary>Crashes the client. A new process replaces it later.</summary>
    public void Die()
    {
        GiveUp();
        _incarnation++;
        IsMember = false;
    }

    public void Leave()
    {
        if (IsMember)
        {
            GiveUp();
            GroupEpoch epoch = InstanceId is not null && random.Next(2) == 0 ? GroupEpoch.LeavingForRestart : GroupEpoch.Leaving;
            group.Send(
                new ConsumerHeartbeatRequest
                {
                    MemberId = Id,
                    Epoch = epoch,
                    InstanceId = InstanceId,
                }
            );
        }
        Die();
    }

    public void Subscribe(params string[] topics) => (_topics, _hasNews) = (topics, true);

    /// <summary>Stops consuming if a response or revocation is overdue.</summary>
    public void Watch()
    {
        if (group.NowMs - Math.Min(_heardMs, _toldMs) > GiveUpMs)
        {
            GiveUp();
        }
    }

    /// <summary>Releases the revoked partitions.</summary>
    public void Revoke()
    {
        _toldMs = long.MaxValue;
        _hasNews |= !Owned.Equals(Wanted);
        Owned = Owned.Intersect(Wanted);
    }

    /// <summary>Sends one heartbeat, whose response may be lost.</summary>
    public void Beat(bool answerIsLost)
    {
        bool isFull = _epoch == GroupEpoch.Joining || _hasNews || random.Next(5) == 0;
        PartitionSet before = group.Assigned(Id);
        ConsumerHeartbeatReply reply = group.Send(
            new ConsumerHeartbeatRequest
            {
                MemberId = Id,
                Epoch = _epoch,
                InstanceId = InstanceId,
                RebalanceTimeoutMs = isFull ? ConsumerHarness.RebalanceTimeoutMs : -1,
                TopicNames = isFull ? _topics : null,
                Owned = isFull ? Owned.ToTopics() : null,
                ClientId = "c",
                ClientHost = "/h",
            }
        );
        IsMember |= reply.Error == ErrorCode.None;
        if (reply.Error == ErrorCode.None)
        {
            // An owned partition that is also in the target assignment is never revoked.
            Assert.Equal(PartitionSet.Empty, before.Intersect(PartitionSet.From(group.FindMember(Id)!.Target)).Except(group.Assigned(Id)));
        }
        if (answerIsLost)
        {
            _hasNews = true;
            return;
        }
        if (reply.Error != ErrorCode.None)
        {
            Assert.True(
                reply.Error
                    is ErrorCode.FencedMemberEpoch
                        or ErrorCode.UnknownMemberId
                        or ErrorCode.UnreleasedInstanceId
                        or ErrorCode.FencedInstanceId
                        or ErrorCode.GroupIdNotFound,
                reply.Message
            );
            GiveUp();
            return;
        }
        Hear(reply);
    }

    private void Hear(ConsumerHeartbeatReply reply)
    {
        Assert.True(_epoch == GroupEpoch.Joining || reply.Epoch >= _epoch);
        (_epoch, _heardMs, _hasNews) = (reply.Epoch, group.NowMs, false);
        if (reply.Assignment is not { } assignment)
        {
            return;
        }
        Wanted = PartitionSet.From(assignment);
        _hasNews = !Owned.Equals(Wanted);
        _toldMs = Owned.IsSubsetOf(Wanted) ? long.MaxValue : Math.Min(_toldMs, group.NowMs);
        Owned = Owned.Union(Wanted);
    }

    private void GiveUp()
    {
        (Owned, Wanted) = (PartitionSet.Empty, PartitionSet.Empty);
        (_epoch, _toldMs) = (GroupEpoch.Joining, long.MaxValue);
    }
}
