using StreamCoord.Gateway.Http.Records;
using StreamCoord.Groups;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>
/// The subscription, assignment, positions and committed offsets of a v2 consumer. Does no I/O and never waits. Thread-safe; each call is
/// atomic. Invariants: only assigned partitions have positions, and a fetch advances a position only under the assignment it was planned
/// for. Methods that return a string return null on success, or an error message without changing anything.
/// </summary>
internal sealed class ConsumerState
{
    private const string Exclusive = "Subscription to topics, to a pattern and assignment of partitions are mutually exclusive.";

    // Guards all fields below.
    private readonly Lock _gate = new();

    // The position and committed offset of each assigned partition. Its keys are exactly those in _order.
    private readonly Dictionary<TopicPartition, Progress> _partitions = [];
    private List<TopicPartition> _order = [];

    // Incremented on every assignment change, which invalidates earlier fetch plans.
    private AssignmentNumber _assignment;

    // While true, no fetch is planned or applied.
    private bool _isRebalancing;

    // Rotates the partition that is fetched first.
    private int _turn;

    // The current subscription.
    private SubscriptionKind _kind;
    private IReadOnlyList<string> _topics = [];
    private SubscriptionPattern? _pattern;

    /// <summary>How the consumer gets its partitions.</summary>
    public SubscriptionKind Kind => Locked(() => _kind);

    /// <summary>The topics it subscribes to by name.</summary>
    public IReadOnlyList<string> Topics => Locked(() => _topics);

    /// <summary>The pattern it subscribes to, or null.</summary>
    public SubscriptionPattern? Pattern => Locked(() => _pattern);

    /// <summary>The assigned partitions, in assignment order.</summary>
    public IReadOnlyList<TopicPartition> Assignment => Locked<IReadOnlyList<TopicPartition>>(() => [.. _order]);

    /// <summary>The assigned partitions that have no position yet.</summary>
    public IReadOnlyList<TopicPartition> Unpositioned =>
        Locked<IReadOnlyList<TopicPartition>>(() =>
            _isRebalancing ? [] : [.. _order.Where(partition => _partitions[partition].Position is null)]
        );

    /// <summary>The positions that are not committed yet.</summary>
    public IReadOnlyList<OffsetToCommit> Uncommitted =>
        Locked<IReadOnlyList<OffsetToCommit>>(() =>
            [
                .. _order
                    .Where(partition => _partitions[partition] is { Position: { } position } progress && progress.Committed != position)
                    .Select(partition => new OffsetToCommit(partition, _partitions[partition].Position!.Value, LeaderEpoch.Unknown, null)
                    {
                        TopicId = _partitions[partition].TopicId,
                        StoredIn = _partitions[partition].History?.FirstEpoch,
                    }),
            ]
        );

    /// <summary>Subscribes to topics by name.</summary>
    public string? Subscribe(IReadOnlyList<string> topics) => Subscribe(SubscriptionKind.Topics, topics, null);

    /// <summary>Subscribes to topics by a pattern.</summary>
    public string? Subscribe(SubscriptionPattern pattern) => Subscribe(SubscriptionKind.Pattern, [], pattern);

    /// <summary>Clears the subscription and the assignment.</summary>
    public void Unsubscribe() =>
        Locked(() =>
        {
            (_kind, _topics, _pattern, _isRebalancing) = (SubscriptionKind.None, [], null, false);
            Replace([]);
            return 0;
        });

    /// <summary>Assigns partitions manually.</summary>
    public string? Assign(IReadOnlyList<TopicPartition> partitions) =>
        Locked(() =>
        {
            if (_kind is SubscriptionKind.Topics or SubscriptionKind.Pattern)
            {
                return Exclusive;
            }
            _kind = partitions.Count == 0 ? SubscriptionKind.None : SubscriptionKind.Assigned;
            Replace(partitions);
            return null;
        });

    /// <summary>Pauses fetching until the rebalance ends.</summary>
    public void BeginRebalance() => Locked(() => _isRebalancing = true);

    /// <summary>Applies the group's new assignment. Retained partitions keep their positions.</summary>
    public void EndRebalance(IReadOnlyList<TopicPartition> partitions) =>
        Locked(() =>
        {
            _isRebalancing = false;
            Replace(partitions);
            return 0;
        });

    /// <summary>Drops all partitions after the group removed this consumer. Other members resume from its committed offsets.</summary>
    public void Lose() =>
        Locked(() =>
        {
            _isRebalancing = true;
            Replace([]);
            return 0;
        });

    /// <summary>Sets a partition's initial position. Does nothing if it has one or is not assigned.</summary>
    public void Begin(TopicPartition partition, Offset position, bool isCommitted) =>
        Locked(() =>
        {
            if (_partitions.TryGetValue(partition, out Progress progress) && progress.Position is null)
            {
                _partitions[partition] = new Progress(position, isCommitted ? position : null);
            }
            return 0;
        });

    /// <summary>Notes the topic that a fetch has read. Returns false if the position is of another topic with that name.</summary>
    public bool TryBind(FetchPlan plan, TopicId? read) =>
        Locked(() =>
        {
            if (read is null || !IsValid(plan))
            {
                return true;
            }
            Progress progress = _partitions[plan.Partition];
            _partitions[plan.Partition] = progress = progress with { TopicId = progress.TopicId ?? read };
            return progress.TopicId == read;
        });

    /// <summary>Moves the plan's position into the history that a fetch has read.</summary>
    public void ChangeHistory(FetchPlan plan, ReadHistory history, Offset position) =>
        Locked(() =>
        {
            if (IsValid(plan))
            {
                _partitions[plan.Partition] = _partitions[plan.Partition] with { Position = position, History = history };
            }
            return 0;
        });

    /// <summary>Clears the plan's out-of-range position so that it is looked up again.</summary>
    public void Forget(FetchPlan plan) =>
        Locked(() =>
        {
            if (IsValid(plan))
            {
                _partitions[plan.Partition] = default;
            }
            return 0;
        });

    /// <summary>Sets the given positions, all or none.</summary>
    public string? Seek(IReadOnlyList<(TopicPartition Partition, Offset Position)> positions) =>
        Locked(() =>
        {
            foreach ((TopicPartition partition, Offset _) in positions)
            {
                if (!_partitions.ContainsKey(partition))
                {
                    return $"No current assignment for partition {partition.Topic}-{partition.Partition}.";
                }
            }
            foreach ((TopicPartition partition, Offset position) in positions)
            {
                _partitions[partition] = _partitions[partition] with { Position = position, TopicId = null, History = null };
            }
            return null;
        });

    /// <summary>Plans a fetch for each partition with a position, rotating which comes first. Empty during a rebalance.</summary>
    public IReadOnlyList<FetchPlan> PlanFetches() =>
        Locked<IReadOnlyList<FetchPlan>>(() =>
        {
            if (_isRebalancing || _order.Count == 0)
            {
                return [];
            }
            int first = _turn++ % _order.Count;
            return
            [
                .. _order
                    .Skip(first)
                    .Concat(_order.Take(first))
                    .Where(partition => _partitions[partition].Position is not null)
                    .Select(partition => new FetchPlan(partition, _partitions[partition].Position!.Value, _assignment)
                    {
                        History = _partitions[partition].History,
                    }),
            ];
        });

    /// <summary>
    /// Advances the position past fetched records. Returns false without advancing if the plan is stale; the records must then be
    /// discarded.
    /// </summary>
    public bool TryAdvance(FetchPlan plan, Offset next) =>
        Locked(() =>
        {
            bool isValid = IsValid(plan) && next >= plan.From;
            if (isValid)
            {
                _partitions[plan.Partition] = _partitions[plan.Partition] with { Position = next };
            }
            return isValid;
        });

    /// <summary>
    /// Undoes advances whose records may not have reached the client, unless the position has changed since. A rebalance does not prevent
    /// this, because a retained partition keeps its position.
    /// </summary>
    public void Retract(IEnumerable<(FetchPlan Plan, Offset Next)> moves) =>
        Locked(() =>
        {
            foreach ((FetchPlan plan, Offset next) in moves.Reverse())
            {
                if (_partitions.TryGetValue(plan.Partition, out Progress progress) && progress.Position == next)
                {
                    _partitions[plan.Partition] = progress with { Position = plan.From };
                }
            }
            return 0;
        });

    /// <summary>Records committed offsets.</summary>
    public void Committed(IEnumerable<OffsetToCommit> offsets) =>
        Locked(() =>
        {
            foreach (OffsetToCommit offset in offsets)
            {
                if (_partitions.TryGetValue(offset.Partition, out Progress progress))
                {
                    _partitions[offset.Partition] = progress with { Committed = offset.Offset };
                }
            }
            return 0;
        });

    private string? Subscribe(SubscriptionKind kind, IReadOnlyList<string> topics, SubscriptionPattern? pattern) =>
        Locked(() =>
        {
            if (_kind != SubscriptionKind.None && _kind != kind)
            {
                return Exclusive;
            }
            (_kind, _topics, _pattern, _isRebalancing) = (kind, topics, pattern, true);
            return null;
        });

    private void Replace(IReadOnlyList<TopicPartition> partitions)
    {
        _assignment = _assignment.Next();
        _order = [.. partitions.Distinct()];
        foreach (TopicPartition gone in _partitions.Keys.Except(_order).ToList())
        {
            _partitions.Remove(gone);
        }
        foreach (TopicPartition partition in _order)
        {
            _partitions.TryAdd(partition, default);
        }
    }

    private bool IsValid(FetchPlan plan) =>
        !_isRebalancing
        && plan.Assignment == _assignment
        && _partitions.TryGetValue(plan.Partition, out Progress progress)
        && progress.Position == plan.From;

    private T Locked<T>(Func<T> step)
    {
        lock (_gate)
        {
            return step();
        }
    }

    private readonly record struct Progress(Offset? Position, Offset? Committed, TopicId? TopicId = null, ReadHistory? History = null);
}
