using StreamCoord.Clocks;
using StreamCoord.Groups;
using StreamCoord.Groups.Classic;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Offsets;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// The durable state of one group. Only the term that loaded it writes it, in log order; any thread may read it. Thread-safe if offsets are
/// accessed under <see cref="Gate"/>.
/// </summary>
internal sealed class StoredGroup(string groupId)
{
    private readonly ConsumerGroupState _consumers = new();
    private volatile GroupMetadata? _metadata;
    private volatile GroupListing _listing = new(groupId, "", GroupState.Empty);

    public string GroupId => groupId;

    /// <summary>Guards <see cref="Offsets"/> and <see cref="Consumers"/>.</summary>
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

    /// <summary>The members of either type. Read it under <see cref="Gate"/>.</summary>
    public int MemberCount => Consumers.Exists ? Consumers.Subscriptions.Count : Metadata?.Members.Count ?? 0;

    /// <summary>True when the group is of the consumer type.</summary>
    public bool IsOfConsumers
    {
        get
        {
            lock (Gate)
            {
                return _consumers.Exists;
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
                return _metadata is not null || !_consumers.IsEmpty;
            }
        }
    }

    /// <summary>The group's latest ListGroups entry. Updated by its grain.</summary>
    public GroupListing Listing
    {
        get => _listing;
        set => _listing = value;
    }

    public bool IsEmpty
    {
        get
        {
            lock (Gate)
            {
                return _metadata is null && _consumers.IsEmpty && Offsets.Count == 0 && !Offsets.HasPending;
            }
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

    /// <summary>Sets the listing from the stored state.</summary>
    public void ListAsStored()
    {
        if (_consumers.Exists)
        {
            _listing = new GroupListing(
                groupId,
                "consumer",
                _consumers.Subscriptions.Count == 0 ? GroupState.Empty : GroupState.Stable,
                GroupType.Consumer
            );
            return;
        }
        if (_metadata is { } metadata)
        {
            _listing = new GroupListing(groupId, metadata.ProtocolType, metadata.Members.Count == 0 ? GroupState.Empty : GroupState.Stable);
        }
    }

    /// <summary>True if the group needs maintenance even without requests: sessions or offsets may expire, or it can be deleted.</summary>
    public bool NeedsMaintenance(long retentionMs, ClockReading now)
    {
        lock (Gate)
        {
            bool hasOffsets = Offsets.Count > 0 || Offsets.HasPending;
            if (_consumers.Exists && (_consumers.Subscriptions.Count > 0 || !hasOffsets))
            {
                return true;
            }
            return _metadata is { } metadata && (metadata.Members.Count > 0 || !hasOffsets) || Offsets.MayExpire(retentionMs, now);
        }
    }
}
