namespace StreamCoord.Groups.Classic;

/// <summary>
/// A group's members, their instance ids, the leader and the support count of each protocol. Not thread-safe. Invariants: a non-empty
/// group's leader is one of its members, and instance ids are unique.
/// </summary>
internal sealed class GroupMembers
{
    private readonly List<GroupMember> _inOrder = [];
    private readonly Dictionary<string, GroupMember> _byId = [];
    private readonly Dictionary<string, GroupMember> _byInstance = [];
    private readonly Dictionary<string, int> _supporters = [];

    /// <summary>All members, in the order of their first join.</summary>
    public IReadOnlyList<GroupMember> All => _inOrder;

    public int Count => _inOrder.Count;

    /// <summary>The number of members with a pending join.</summary>
    public int JoiningCount { get; private set; }

    public GroupMember? Leader { get; private set; }

    /// <summary>The largest rebalance timeout of any member.</summary>
    public int RebalanceTimeoutMs => _inOrder.Count == 0 ? 0 : _inOrder.Max(member => member.RebalanceTimeoutMs);

    public GroupMember? Find(string id) => _byId.GetValueOrDefault(id);

    public GroupMember? FindInstance(string? instanceId) => instanceId is null ? null : _byInstance.GetValueOrDefault(instanceId);

    public void Add(GroupMember member, IReadOnlyList<GroupProtocol> protocols)
    {
        _byId.Add(member.Id, member);
        _inOrder.Add(member);
        if (member.InstanceId is { } instance)
        {
            _byInstance.Add(instance, member);
        }
        SetProtocols(member, protocols);
        Leader ??= member;
    }

    public void Remove(GroupMember member)
    {
        SetProtocols(member, []);
        _inOrder.Remove(member);
        _byId.Remove(member.Id);
        if (member.InstanceId is { } instance)
        {
            _byInstance.Remove(instance);
        }
        if (Leader == member)
        {
            Leader = _inOrder.FirstOrDefault();
        }
    }

    /// <summary>Gives a static member its replacement's member id. All other state, including leadership, is kept.</summary>
    public void Rename(GroupMember member, string id)
    {
        _byId.Remove(member.Id);
        member.Id = id;
        _byId.Add(id, member);
    }

    public void SetLeader(string? id) => Leader = id is null ? Leader : Find(id) ?? Leader;

    public void SetProtocols(GroupMember member, IReadOnlyList<GroupProtocol> protocols)
    {
        foreach (string name in Names(member.Protocols))
        {
            _supporters[name]--;
        }
        member.Protocols = protocols;
        foreach (string name in Names(protocols))
        {
            _supporters[name] = _supporters.GetValueOrDefault(name) + 1;
        }
    }

    /// <summary>Records a member's pending join. Returns the pending join it replaces, if any.</summary>
    public RequestToken? BeginJoin(GroupMember member, RequestToken token)
    {
        RequestToken? before = TakeJoin(member);
        member.AwaitingJoin = token;
        JoiningCount++;
        return before;
    }

    /// <summary>Removes and returns a member's pending join, or null. The caller must respond to it.</summary>
    public RequestToken? TakeJoin(GroupMember member)
    {
        RequestToken? token = member.AwaitingJoin;
        member.AwaitingJoin = null;
        JoiningCount -= token is null ? 0 : 1;
        return token;
    }

    /// <summary>Returns true if one of the protocols is supported by every member other than <paramref name="member"/>.</summary>
    public bool OthersSupportOneOf(IReadOnlyList<GroupProtocol> protocols, GroupMember? member)
    {
        int others = member is null ? Count : Count - 1;
        return protocols.Any(protocol =>
            _supporters.GetValueOrDefault(protocol.Name) - (member is not null && member.Knows(protocol.Name) ? 1 : 0) == others
        );
    }

    /// <summary>Elects a member that has rejoined if the leader has not. Returns false if no member has rejoined.</summary>
    public bool TryElectJoinedLeader()
    {
        if (Leader?.AwaitingJoin is null)
        {
            Leader = _inOrder.Find(member => member.AwaitingJoin is not null) ?? Leader;
        }
        return Leader?.AwaitingJoin is not null;
    }

    /// <summary>
    /// Selects the protocol with the most votes. Each member votes for its first protocol that all members support. The earliest vote
    /// breaks a tie.
    /// </summary>
    public string SelectProtocol()
    {
        List<string> candidates = [];
        Dictionary<string, int> votes = [];
        foreach (GroupMember member in _inOrder)
        {
            string vote = member.Protocols.First(protocol => IsSupportedByAll(protocol.Name)).Name;
            if (!votes.TryAdd(vote, 1))
            {
                votes[vote]++;
            }
            else
            {
                candidates.Add(vote);
            }
        }
        return candidates.MaxBy(candidate => votes[candidate])!;
    }

    /// <summary>Returns the members whose clients know their ids, with all their supported protocols.</summary>
    public IReadOnlyList<MemberMetadata> ToMetadata(string? protocol) =>
        [
            .. _inOrder
                .Where(member => !member.IsNameless)
                .Select(member => member.ToMetadata(protocol, member.Assignment) with { Protocols = member.Protocols }),
        ];

    /// <summary>Returns the subscribed topics, or null if the protocol does not expose them.</summary>
    public IReadOnlySet<string>? ReadTopics(string? protocolType, string? protocol)
    {
        if (protocolType != ConsumerProtocol.ProtocolType)
        {
            return null;
        }
        var topics = new HashSet<string>();
        foreach (GroupMember member in _inOrder)
        {
            if (ConsumerProtocol.ReadSubscription(member.MetadataOf(protocol).Span) is not { } subscribed)
            {
                return null;
            }
            topics.UnionWith(subscribed);
        }
        return topics;
    }

    private bool IsSupportedByAll(string protocol) => _supporters.GetValueOrDefault(protocol) == _inOrder.Count;

    private static IEnumerable<string> Names(IReadOnlyList<GroupProtocol> protocols) =>
        protocols.Select(protocol => protocol.Name).Distinct();
}
