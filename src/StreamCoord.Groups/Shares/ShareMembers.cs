using StreamCoord.Groups.Consumer;
using StreamCoord.Shares;

namespace StreamCoord.Groups.Shares;

/// <summary>
/// The members of a share group. An assignment only spreads their fetches, so it holds at once and is not stored: members join a new
/// coordinator again. Sessions expire at the next call, which needs no timer. Pure; only <see cref="StateAt"/> is thread-safe.
/// </summary>
public sealed class ShareMembers(string groupId)
{
    private readonly OrderedDictionary<string, Member> _members = [];

    /// <summary>The number of members, including those whose expiry has not been noticed.</summary>
    public int Count => _members.Count;

    /// <summary>Whether a member has joined. A queue worker joins again with each heartbeat.</summary>
    public bool Has(string memberId) => _members.ContainsKey(memberId);

    private GroupEpoch _epoch;

    // The image of the current targets; null after a change of members.
    private TopicImage? _assigned;

    // When the last session ends. Volatile.
    private long _emptyMs;

    /// <summary>Returns why a heartbeat is malformed, or null.</summary>
    public static string? Check(string groupId, ConsumerHeartbeatRequest request) =>
        request switch
        {
            { Epoch.Value: < -1 } => "The member epoch must be -1 or more.",
            { Epoch.Value: 0, TopicNames: null or [] } => "A member must name its topics when it joins.",
            _ => ShareIds.Check(groupId, request.MemberId),
        };

    /// <summary>Whether the group has members at a time.</summary>
    public GroupState StateAt(long nowMs) => nowMs < Volatile.Read(ref _emptyMs) ? GroupState.Stable : GroupState.Empty;

    /// <summary>Handles a heartbeat that has passed <see cref="Check"/>.</summary>
    public ConsumerHeartbeatReply Heartbeat(
        ConsumerHeartbeatRequest request,
        TopicImage topics,
        ShareSettings settings,
        int membersMax,
        long nowMs
    )
    {
        Expire(nowMs);
        Member? member = _members.GetValueOrDefault(request.MemberId);
        if (Refuse(request.Epoch, member, membersMax) is { } refusal)
        {
            return refusal;
        }
        _members[request.MemberId] = member ??= new Member(request);
        member.ExpiryMs = request.Epoch == GroupEpoch.Leaving ? nowMs : nowMs + settings.SessionTimeoutMs;
        Expire(nowMs);
        if (request.Epoch == GroupEpoch.Leaving)
        {
            return new() { MemberId = request.MemberId, Epoch = GroupEpoch.Leaving };
        }
        if (request.TopicNames is { } names && !member.Topics.SetEquals(names))
        {
            (member.Topics, _assigned) = ([.. names], null);
        }
        Assign(topics);
        if (member.Epoch != _epoch)
        {
            (member.PreviousEpoch, member.Epoch) = (request.Epoch, _epoch);
        }
        return new()
        {
            MemberId = request.MemberId,
            Epoch = _epoch,
            HeartbeatIntervalMs = settings.HeartbeatIntervalMs,
            Assignment = request.Epoch != _epoch || request.TopicNames is not null ? member.Target.ToTopics() : null,
        };
    }

    /// <summary>Describes the members.</summary>
    public ConsumerGroupDescription Describe(TopicImage topics, long nowMs)
    {
        Expire(nowMs);
        Assign(topics);
        return new()
        {
            GroupId = groupId,
            State = StateAt(nowMs),
            Epoch = _epoch,
            TargetEpoch = _epoch,
            Assignor = "simple",
            Members = [.. _members.OrderBy(member => member.Key, StringComparer.Ordinal).Select(member => member.Value.Describe())],
            TopicNames = Subscribed(topics).ToDictionary(topic => topic.TopicId, topic => topic.Name),
        };
    }

    private ConsumerHeartbeatReply? Refuse(GroupEpoch epoch, Member? member, int membersMax) =>
        member switch
        {
            null when epoch != GroupEpoch.Joining => ConsumerHeartbeatReply.Refused(
                ErrorCode.UnknownMemberId,
                $"Group '{groupId}' does not have this member. Join again."
            ),
            null when _members.Count >= membersMax => ConsumerHeartbeatReply.Refused(
                ErrorCode.GroupMaxSizeReached,
                $"Group '{groupId}' has {membersMax} members, which is Shares:MembersMax."
            ),
            not null when epoch.Value > 0 && epoch != member.Epoch && epoch != member.PreviousEpoch => ConsumerHeartbeatReply.Refused(
                ErrorCode.FencedMemberEpoch,
                $"The member's epoch is {member.Epoch}, not {epoch}. Join again."
            ),
            _ => null,
        };

    private void Expire(long nowMs)
    {
        foreach ((string id, _) in _members.Where(member => member.Value.ExpiryMs <= nowMs).ToArray())
        {
            _members.Remove(id);
            _assigned = null;
        }
        Volatile.Write(ref _emptyMs, _members.Values.Select(member => member.ExpiryMs).DefaultIfEmpty().Max());
    }

    private IEnumerable<ImageTopic> Subscribed(TopicImage topics) =>
        _members
            .Values.SelectMany(member => member.Topics)
            .Distinct()
            .Order(StringComparer.Ordinal)
            .Select(topics.Find)
            .OfType<ImageTopic>();

    private void Assign(TopicImage topics)
    {
        if (_assigned == topics)
        {
            return;
        }
        Dictionary<Member, List<TopicIdPartition>> targets = _members.Values.ToDictionary(
            member => member,
            _ => new List<TopicIdPartition>()
        );
        foreach (ImageTopic topic in Subscribed(topics))
        {
            Member[] readers =
            [
                .. _members.Values.Where(member => member.Topics.Contains(topic.Name)).OrderBy(member => targets[member].Count),
            ];
            HashSet<int>[] shares = [.. readers.Select(member => member.PartitionsIn(topic))];
            ShareAssignor.Balance(shares, topic.PartitionCount);
            foreach ((Member member, HashSet<int> share) in readers.Zip(shares))
            {
                targets[member].AddRange(share.Select(partition => new TopicIdPartition(topic.TopicId, partition)));
            }
        }
        bool hasChanged = _assigned is null;
        foreach ((Member member, List<TopicIdPartition> partitions) in targets)
        {
            var target = PartitionSet.From(partitions);
            hasChanged |= !target.Equals(member.Target);
            member.Target = target;
        }
        (_assigned, _epoch) = (topics, hasChanged ? _epoch.Next() : _epoch);
    }

    private sealed class Member(ConsumerHeartbeatRequest joined)
    {
        public HashSet<string> Topics { get; set; } = [];

        public PartitionSet Target { get; set; } = PartitionSet.Empty;

        public GroupEpoch Epoch { get; set; }

        public GroupEpoch PreviousEpoch { get; set; }

        public long ExpiryMs { get; set; }

        public HashSet<int> PartitionsIn(ImageTopic topic) =>
            [
                .. Target
                    .Where(each => each.TopicId == topic.TopicId && each.Partition < topic.PartitionCount)
                    .Select(each => each.Partition),
            ];

        public DescribedConsumer Describe() =>
            new()
            {
                MemberId = joined.MemberId,
                RackId = joined.RackId,
                Epoch = Epoch,
                ClientId = joined.ClientId,
                ClientHost = joined.ClientHost,
                TopicNames = [.. Topics],
                Assignment = Target.ToTopics(),
                Target = Target.ToTopics(),
            };
    }
}
