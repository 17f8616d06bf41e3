using StreamCoord.Clocks;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;
using StreamCoord.Groups.Offsets;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// Reads a group's stored offsets, encodes changes as records and applies them once they are durable. A change to null is a deletion.
/// Thread-safe: it takes the stored group's lock.
/// </summary>
internal sealed class StoredOffsets(
    string groupId,
    StoredGroup stored,
    GroupOptions options,
    OffsetHistories histories,
    OffsetExpiry expiry
)
{
    /// <summary>True if there are no committed or pending offsets.</summary>
    public bool IsEmpty()
    {
        lock (stored.Gate)
        {
            return stored.Offsets.Count == 0 && !stored.Offsets.HasPending;
        }
    }

    /// <summary>Lists the partitions with a committed or pending offset.</summary>
    public IReadOnlyList<TopicPartition> ListPartitions()
    {
        lock (stored.Gate)
        {
            return [.. stored.Offsets.Partitions.Distinct()];
        }
    }

    /// <inheritdoc cref="GroupOffsets.Hide"/>
    public IReadOnlyList<TopicPartition> Hide(IEnumerable<(string Name, TopicId Id)> deleted)
    {
        lock (stored.Gate)
        {
            return stored.Offsets.Hide(deleted);
        }
    }

    /// <inheritdoc cref="GroupOffsets.Show"/>
    public void Show((string Name, TopicId Id) topic)
    {
        lock (stored.Gate)
        {
            stored.Offsets.Show(topic);
        }
    }

    /// <summary>Returns the topic that a partition's committed offset belongs to, or null.</summary>
    public TopicId? FindTopicId(TopicPartition partition)
    {
        lock (stored.Gate)
        {
            return stored.Offsets.Find(partition)?.TopicId;
        }
    }

    /// <inheritdoc cref="GroupOffsets.OfTopic"/>
    public IReadOnlyList<TopicPartition> OfTopic(string topic, long committedUntilMs)
    {
        lock (stored.Gate)
        {
            return stored.Offsets.OfTopic(topic, committedUntilMs);
        }
    }

    /// <summary>Selects the partitions that have a committed offset.</summary>
    public IReadOnlyList<TopicPartition> FindCommitted(IEnumerable<TopicPartition> partitions)
    {
        lock (stored.Gate)
        {
            return [.. partitions.Where(partition => stored.Offsets.Find(partition) is not null)];
        }
    }

    /// <summary>Lists the partitions whose offsets have expired.</summary>
    public IReadOnlyList<TopicPartition> FindExpired(IGroup group, ClockReading now)
    {
        lock (stored.Gate)
        {
            return
            [
                .. stored
                    .Offsets.FindExpired(group, options.OffsetsIdleMs, now)
                    .Where(partition => stored.Offsets.Find(partition) is not { } committed || expiry.MayGo(groupId, partition, committed)),
            ];
        }
    }

    /// <summary>See <see cref="LiveGroup.Fetch"/>.</summary>
    public FetchOffsetsReply Fetch(IReadOnlyList<TopicPartition>? partitions, bool isStable)
    {
        lock (stored.Gate)
        {
            IEnumerable<FetchedOffset> offsets = (partitions ?? [.. stored.Offsets.All.Select(pair => pair.Key)]).Select(partition =>
                isStable && stored.Offsets.IsUnstable(partition)
                    ? Fetched(partition, null) with
                    {
                        Error = ErrorCode.UnstableOffsetCommit,
                    }
                    : Fetched(partition, stored.Offsets.Find(partition))
            );
            return new FetchOffsetsReply(ErrorCode.None, null, [.. offsets]);
        }
    }

    /// <summary>Returns the commits that would put back the offsets of some partitions, or of all.</summary>
    public IReadOnlyList<OffsetToCommit> Save(IReadOnlyList<TopicPartition>? partitions)
    {
        lock (stored.Gate)
        {
            return
            [
                .. from each in Fetch(partitions, isStable: false).Offsets
                let committed = stored.Offsets.Find(each.Partition)
                select new OffsetToCommit(each.Partition, each.Offset, each.LeaderEpoch, each.Metadata)
                {
                    StoredIn = committed?.StoredIn,
                    Reading = committed?.Reading,
                },
            ];
        }
    }

    /// <summary>Returns a topic of redriven letters in which a commit from outside the group would move it (ADR 0071), or null.</summary>
    public string? FindMovedLetters(CommitOffsetsRequest request)
    {
        if (
            request is { GenerationId: >= 0 } or { IsMirrored: true }
            || !request.Offsets.Any(each => LetterTopics.MayBeRedriven(each.Partition.Topic))
        )
        {
            return null;
        }
        lock (stored.Gate)
        {
            HashSet<string> redriven = LetterTopics.SelectRedriven(groupId, stored.Offsets.Partitions.Select(each => each.Topic));
            return request
                .Offsets.FirstOrDefault(each =>
                    redriven.Contains(each.Partition.Topic)
                    && stored.Offsets.Find(each.Partition) is { } committed
                    && committed.Offset != each.Offset
                )
                ?.Partition.Topic;
        }
    }

    /// <summary>Validates each offset of a commit and returns the changes to write.</summary>
    public (PartitionOutcome[] Outcomes, KeyValuePair<TopicPartition, CommittedOffset?>[] Accepted) Accept(
        CommitOffsetsRequest request,
        IReadOnlyDictionary<string, TopicId?> topicIds,
        long nowMs
    )
    {
        PartitionOutcome[] outcomes =
        [
            .. request.Offsets.Select(commit => new PartitionOutcome(
                commit.Partition,
                commit.TopicId is { } read && read != (topicIds[commit.Partition.Topic] ?? read)
                    ? ErrorCode.UnknownTopicId
                    : CommitRules.Check(commit, options)
            )),
        ];
        return (
            outcomes,
            [
                .. request
                    .Offsets.Zip(outcomes)
                    .Where(pair => pair.Second.Error == ErrorCode.None)
                    .Select(pair =>
                        KeyValuePair.Create(
                            pair.First.Partition,
                            (CommittedOffset?)
                                histories.Stamp(
                                    pair.First.Partition,
                                    CommitRules.Accept(pair.First, request.RetentionMs, nowMs) with
                                    {
                                        TopicId = topicIds[pair.First.Partition.Topic],
                                        StoredIn = pair.First.StoredIn,
                                        Reading = pair.First.Reading
                                            ?? (request.GenerationId < 0 ? FindReading(pair.First.Partition) : null),
                                    }
                                )
                        )
                    ),
            ]
        );
    }

    // An operator's reset keeps the mark, but a member's commit shows that the group has another use now.
    private KeyedReading? FindReading(TopicPartition partition)
    {
        lock (stored.Gate)
        {
            return stored.Offsets.Find(partition)?.Reading;
        }
    }

    /// <summary>Encodes one record per change.</summary>
    public CoordinatorRecord[] Records(KeyValuePair<TopicPartition, CommittedOffset?>[] changes) =>
        [.. changes.Select(change => OffsetRecords.Write(groupId, change.Key, change.Value))];

    /// <summary>Applies changes whose records start at the given log offset.</summary>
    public void Apply(KeyValuePair<TopicPartition, CommittedOffset?>[] changes, Offset at)
    {
        lock (stored.Gate)
        {
            for (int i = 0; i < changes.Length; i++)
            {
                stored.Offsets.Apply(changes[i].Key, changes[i].Value, at + i);
            }
        }
    }

    /// <summary>Applies changes that take effect when the producer's transaction commits.</summary>
    public void ApplyPending(long producerId, KeyValuePair<TopicPartition, CommittedOffset?>[] changes, Offset at)
    {
        lock (stored.Gate)
        {
            for (int i = 0; i < changes.Length; i++)
            {
                stored.Offsets.ApplyPending(producerId, changes[i].Key, changes[i].Value!, at + i);
            }
        }
    }

    private static FetchedOffset Fetched(TopicPartition partition, CommittedOffset? committed) =>
        committed is null
            ? new FetchedOffset(partition, Offset.None, LeaderEpoch.Unknown, "")
            : new FetchedOffset(partition, committed.Offset, committed.LeaderEpoch, committed.Metadata);
}
