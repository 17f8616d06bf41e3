using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Shares;

/// <summary>Where a share group that delays retention stands. Immutable.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="BytesMax">Its <c>share.retention.wait.max.bytes</c>.</param>
/// <param name="Starts">An answer of its coordinator. Without one, even its topics are unknown.</param>
internal sealed record QueueStarts(string GroupId, long BytesMax, StartList Starts)
{
    /// <summary>For the reader of a queue's dead letters, the topic that the queue is configured with.</summary>
    public string? Letters { get; init; }

    /// <summary>Set if the group wants producers refused at its limit.</summary>
    public HoldRefusal? Refusal { get; init; }

    /// <summary>
    /// Returns what counts for the group after its coordinator was asked. If no answer came, the group may have been rewound or got another
    /// topic, so it holds everything. Its last answer counts in addition, so that a full queue keeps refusing producers.
    /// </summary>
    public QueueStarts[] WithAnswer(StartList answer, StartList? last) =>
        answer.Topics is null && last is not null
            ? [this with { Starts = answer }, this with { Starts = last }]
            : [this with { Starts = answer }];

    /// <summary>A start from before a loss of history may be beyond new jobs, so it releases nothing.</summary>
    public RecordHold? Find(TopicId topicId, string? name, int partition, LeaderEpoch epoch) =>
        Starts.StoredIn?.GetValueOrDefault((topicId, partition)) is { } storedIn && UncleanEpochs.IsBetween(storedIn, epoch)
            ? HoldFrom(0)
            : Find(topicId, name, partition);

    /// <summary>Returns null if the group does not read the topic. A partition or a topic that it has not opened yet starts at 0.</summary>
    public RecordHold? Find(TopicId topicId, string? name, int partition) =>
        Starts.Topics?.GetValueOrDefault(topicId) is { } starts ? HoldFrom(starts.GetValueOrDefault(partition))
        : Starts.Topics is null || (name is null && MayFollow(name)) ? HoldInCase()
        : MayFollow(name) ? HoldFrom(0)
        : null;

    private RecordHold HoldFrom(long start) => new(new Offset(start), BytesMax) { Refusal = Refusal };

    // The group may not read the topic at all, so its producers are not refused.
    private RecordHold HoldInCase() => new(Offset.Zero, Refusal is null ? BytesMax : long.MaxValue);

    // A silo can have a new topic's records before it knows its name.
    private bool MayFollow(string? name) =>
        name is null ? Letters is not null || Starts.Followed.Count > 0 : name == Letters || Starts.Followed.Contains(name);
}
