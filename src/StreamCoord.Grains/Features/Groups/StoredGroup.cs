using StreamCoord.Clocks;
using StreamCoord.Groups;
using StreamCoord.Groups.Classic;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Offsets;
using StreamCoord.Groups.Streams;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// The durable state of one group. Only the term that loaded it writes it, in log order; any thread may read it. Thread-safe if offsets are
/// accessed under <see cref="Gate"/>.
/// </summary>
internal sealed class StoredGroup(string groupId)
{
    private readonly ConsumerGroupState _consumers = new();
    private readonly StreamsGroupState _streams = new();
    private volatile GroupMetadata? _metadata;
    private volatile GroupListing _listing = new(groupId, "", GroupState.Empty);

    public string GroupId => groupId;

    /// <summary>Guards <see cref="Offsets"/>, <see cref="Consumers"/> and <see cref="Streams"/>.</summary>
    public Lock Gate { get; } = new();

    public GroupOffsets Offsets { get; } = new();

    /// <summary>The classic group metadata, or null if there is none, as when no member has ever joined.</summary>
    public GroupMetadata? Metadata
    {
        get => _metadata;
        set => _metadata = value;
    }

    /// <summary>The KIP-848 state: the members, and whether the group is of that type.</summary>
    public ConsumerGroupState Consumers => _consumers;

    /// <summary>
    /// The state of a streams group; null for another type. An older silo skips these records, and can give the id to a group of another
    /// type. That group then counts.
    /// </summary>
    public StreamsGroupState? Streams => _streams.Exists && !_consumers.Exists && _metadata is null ? _streams : null;

    /// <summary>What its hosted consumers report. Use it under <see cref="Gate"/>.</summary>
    public HandlerReports Handlers => field ?? Interlocked.CompareExchange(ref field, new(_consumers), null) ?? field;

    /// <summary>The members of any type. Read it under <see cref="Gate"/>.</summary>
    public int MemberCount => Consumers.Exists ? Consumers.Subscriptions.Count : Metadata?.Members.Count ?? Streams?.Members.Count ?? 0;

    /// <summary>True if the coordinator computes the group's assignment, for which it needs the topics.</summary>
    public bool IsAssignedHere
    {
        get
        {
            lock (Gate)
            {
                return _consumers.Exists || _streams.Exists;
            }
        }
    }

    /// <summary>True if the group has stored state other than offsets.</summary>
    public bool HasType
    {
        get
        {
            lock (Gate)
            {
                return _metadata is not null || !_consumers.IsEmpty || _streams.Exists;
            }
        }
    }

    /// <summary>The group's latest ListGroups entry. Updated by its grain.</summary>
    public GroupListing Listing
    {
        get => _listing;
        set => _listing = value;
    }

    /// <summary>When the grain last changed <see cref="Listing"/>, on the monotonic clock. Set before it.</summary>
    public long ListedAtMs { get; set; }

    /// <summary>True if history was given up after the members were stored (ADR 0064). Set while the term loads.</summary>
    public bool PrecedesLoss { get; set; }

    public bool IsEmpty
    {
        get
        {
            lock (Gate)
            {
                return !HasType && Offsets.Count == 0 && !Offsets.HasPending;
            }
        }
    }

    /// <summary>
    /// Returns the members that must leave because of <see cref="PrecedesLoss"/>, only once. A classic member may not check leader epochs,
    /// so it would continue at a lost offset, and skip the new records before it. When it joins again, it starts at the committed offset.
    /// </summary>
    public LeavingMember[] TakeOutdatedMembers()
    {
        lock (Gate)
        {
            LeavingMember[] outdated = PrecedesLoss ? ListMembers(onlyClassic: true) : [];
            PrecedesLoss = false;
            return outdated;
        }
    }

    /// <summary>Lists the consumers that may have partitions.</summary>
    public LeavingMember[] ListMembers(bool onlyClassic)
    {
        lock (Gate)
        {
            IEnumerable<string> ids = _consumers.Exists
                ? _consumers.Subscriptions.Where(member => !onlyClassic || member.Value.Classic is not null).Select(member => member.Key)
                : _metadata?.Members.Select(member => member.MemberId) ?? [];
            return [.. ids.Select(id => new LeavingMember(id, null))];
        }
    }

    /// <summary>Lists the topics that the offsets of some partitions belong to, or those of all offsets.</summary>
    public HashSet<(string Name, TopicId Id)> ListTopics(IReadOnlyList<TopicPartition>? partitions = null)
    {
        lock (Gate)
        {
            return partitions is null || Offsets.HasPending
                ? [.. Offsets.Topics]
                :
                [
                    .. from partition in partitions
                    let topicId = Offsets.Find(partition)?.TopicId
                    where topicId is not null
                    select (partition.Topic, topicId.GetValueOrDefault()),
                ];
        }
    }

    /// <summary>Applies durable changes to the KIP-848 state.</summary>
    public void Apply(IReadOnlyList<ConsumerGroupChange> changes)
    {
        lock (Gate)
        {
            foreach (ConsumerGroupChange change in changes)
            {
                _consumers.Apply(change);
            }
        }
    }

    /// <summary>Applies durable changes to the state of a streams group.</summary>
    public void Apply(IReadOnlyList<StreamsGroupChange> changes)
    {
        lock (Gate)
        {
            foreach (StreamsGroupChange change in changes)
            {
                _streams.Apply(change);
            }
        }
    }

    /// <summary>Returns the tombstones of all stored records of a streams group, whether or not it counts.</summary>
    public IReadOnlyList<StreamsGroupChange> ToStreamsDeletions()
    {
        lock (Gate)
        {
            return _streams.ToDeletions();
        }
    }

    /// <summary>Sets the listing from the stored state.</summary>
    public void ListAsStored()
    {
        GroupState state = MemberCount == 0 ? GroupState.Empty : GroupState.Stable;
        _listing =
            _consumers.Exists ? new GroupListing(groupId, ConsumerProtocol.ProtocolType, state, GroupType.Consumer)
            : Streams is not null ? new GroupListing(groupId, StreamsGroup.Protocol, state, GroupType.Streams)
            : new GroupListing(groupId, _metadata?.ProtocolType ?? "", state);
    }

    /// <summary>True if the group needs maintenance even without requests: sessions or offsets may expire, or it can be deleted.</summary>
    public bool NeedsMaintenance(long idleMs, OffsetExpiry expiry, ClockReading now)
    {
        lock (Gate)
        {
            bool hasOffsets = Offsets.Count > 0 || Offsets.HasPending;
            return MemberCount > 0
                || (HasType && !hasOffsets)
                || (Offsets.MayExpire(idleMs, now) && Offsets.All.Any(each => expiry.MayGo(groupId, each.Key, each.Value)));
        }
    }

    /// <summary>Lists the partitions that members of any type read. Enumerate it under <see cref="Gate"/>.</summary>
    public IEnumerable<TopicPartition> ListAssigned(TopicImage topics) =>
        Consumers.Exists ? Consumers.Subscriptions.Keys.SelectMany(member => topics.NamesOf(Consumers.ProgressOf(member).Assigned))
        : Metadata is { ProtocolType: "consumer" } classic
            ? classic.Members.SelectMany(member => ConsumerProtocol.ReadAssignment(member.Assignment.Span) ?? [])
        : Streams is { } streams
            ? streams
                .Members.Keys.SelectMany(member => streams.ProgressOf(member).Assigned)
                .Where(task => !task.IsStandby)
                .SelectMany(new TopologyLayout(streams.Topology!, topics).InputsOf)
        : [];
}
