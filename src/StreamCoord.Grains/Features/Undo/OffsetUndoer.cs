using System.Collections.Concurrent;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Topics;
using StreamCoord.Undo;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Undo;

/// <summary>Puts back the offsets that a reset or a deletion has replaced. Reads them from what <see cref="GroupAudit"/> records.</summary>
internal sealed class OffsetUndoer(EventLog events, ITopicNames topics, DeletedTopicCache deleted, IGrainFactory grains, TimeProvider time)
    : IUndoer
{
    private const long PeriodMs = TimeSpan.MillisecondsPerDay;
    private const string Undid = "Undid a change of";

    /// <summary>A consumer that assigns its own partitions can cause any number of resets.</summary>
    private const int PerGroupMax = 10;
    private const int DescribedMax = 20;

    public string Kind => SubjectKinds.Group;

    public async Task<IReadOnlyList<Mistake>> ListAsync(ZNodeCaller caller, CancellationToken stop) =>
        [
            .. (await ReadAsync().WaitAsync(stop))
                .Select(change => change.Mistake)
                .GroupBy(mistake => mistake.Name)
                .SelectMany(all => all.OrderByDescending(mistake => mistake.AtMs).Take(PerGroupMax)),
        ];

    public async Task<PreparedUndo> PrepareAsync(Mistake mistake, string? newName, ZNodeCaller caller, CancellationToken stop)
    {
        Replaced[] replaced =
        [
            .. (await ReadAsync().WaitAsync(stop))
                .Where(change => change.Mistake.Id == mistake.Id)
                .SelectMany(change => change.Parts)
                .SelectMany(Parse)
                .OrderBy(each => each.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(each => each.Partition.Partition),
        ];
        if (replaced.Length == 0)
        {
            throw new OperationRefusedException(ErrorCode.InvalidRequest, $"The change {mistake.Id} has just expired, or has been undone.");
        }
        if (Array.Find(replaced, each => topics.FindName(each.TopicId) is null) is { Partition.Topic: var missing })
        {
            throw new OperationRefusedException(
                ErrorCode.InvalidRequest,
                $"Some of these offsets belong to the deleted topic '{missing}'. Undo its deletion first, or purge it."
            );
        }
        IConsumerGroupGrain group = grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(mistake.Name));
        FetchOffsetsReply fetched = await group.FetchOffsets([.. replaced.Select(each => each.Partition)]);
        OperationRefusedException.ThrowIfFailed(fetched.Error, fetched.Message);
        (Replaced Change, Offset Now)[] all = [.. replaced.Zip(fetched.Offsets.Select(each => each.Offset))];
        int newer = all.Count(each => each.Now != each.Change.After && each.Now != each.Change.Before);
        string[] effects =
        [
            $"Group {mistake.Name} gets back its offsets in {all.Length} partition(s). Its consumers must be stopped.",
            .. all.Take(DescribedMax).Select(each => $"{each.Change.Partition}: from {Show(each.Now)} to {Show(each.Change.Before)}"),
        ];
        return new(mistake.Name, effects, () => RunAsync(mistake, group, replaced))
        {
            Overwrites = newer == 0 ? null : $"This replaces the newer offsets that the group has in {newer} partition(s).",
        };
    }

    private static string Show(Offset offset) => offset == Offset.None ? "no offset" : $"{offset}";

    private static IEnumerable<Replaced> Parse(RecordedEvent part)
    {
        var (before, after) = (GroupAudit.Parse(part.Before), GroupAudit.Parse(part.After));
        return before
            .Keys.Union(after.Keys)
            .Select(partition => new Replaced(
                new(part.Topic!, partition),
                new(part.TopicId!.Value),
                before.GetValueOrDefault(partition, Offset.None),
                after.GetValueOrDefault(partition, Offset.None),
                part.Epochs?.GetValueOrDefault(partition)
            ));
    }

    private static void Require(OffsetsReply reply, string groupId)
    {
        if (reply.Error == ErrorCode.UnknownMemberId)
        {
            throw new OperationRefusedException(
                ErrorCode.NonEmptyGroup,
                $"Group '{groupId}' has members. Stop its consumers, and try again."
            );
        }
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        OperationRefusedException.ThrowIfFailed(
            reply.Partitions.Select(each => each.Error).FirstOrDefault(error => error != ErrorCode.None),
            null
        );
    }

    private async Task RunAsync(Mistake mistake, IConsumerGroupGrain group, Replaced[] replaced)
    {
        ILookup<bool, Replaced> hadOffset = replaced.ToLookup(each => each.Before != Offset.None);
        OffsetToCommit[] offsets = [.. hadOffset[true].Select(each => each.ToCommit())];
        Require(await group.CommitOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, offsets) { IsReset = true }), mistake.Name);
        if (hadOffset.Contains(false))
        {
            Require(await group.DeleteOffsets([.. hadOffset[false].Select(each => each.Partition)]), mistake.Name);
        }
        ((IEventLog)events).Changed(Undid, Kind, mistake.Name, after: mistake.Id);
    }

    private async Task<IEnumerable<(Mistake Mistake, RecordedEvent[] Parts)>> ReadAsync()
    {
        ConcurrentDictionary<Guid, RecordedEvent> found = [];
        await events.ScanAsync(time.Read().NowMs - PeriodMs, recorded => _ = recorded.Kind == Kind && found.TryAdd(recorded.Id, recorded));
        HashSet<string?> undone = [.. found.Values.Where(recorded => recorded.Text == Undid).Select(recorded => recorded.After)];
        return from recorded in found.Values
            where recorded.TopicId is not null
            group recorded by (recorded.Name, recorded.Text, recorded.TimestampMs, recorded.Origin) into change
            let id = $"{Kind[0]}{change.Min(part => part.Id):n}"[..11]
            let parts = change
                .Select(part => part with { Topic = FindName(new(part.TopicId!.Value)) })
                .Where(part => part.Topic is not null)
                .ToArray()
            where !undone.Contains(id) && parts.Any(part => !string.IsNullOrEmpty(part.Before))
            let key = change.Key
            select (
                new Mistake(id, key.Name, $"{key.Text} group {key.Name}", key.TimestampMs, key.TimestampMs + PeriodMs, key.Origin)
                {
                    Topics = [.. parts.Select(part => part.Topic!).Distinct()],
                },
                parts
            );
    }

    // A topic may have returned under another name, or may still return.
    private string? FindName(TopicId topicId) =>
        topics.FindName(topicId) ?? deleted.Kept.FirstOrDefault(topic => topic.TopicId == topicId)?.Name;

    private sealed record Replaced(TopicPartition Partition, TopicId TopicId, Offset Before, Offset After, IReadOnlyList<int>? Epochs)
    {
        // The epochs show if the partition has given up that offset since.
        public OffsetToCommit ToCommit() =>
            new(Partition, Before, Epochs is [var named, _] ? new(named) : LeaderEpoch.Unknown, null)
            {
                TopicId = TopicId,
                StoredIn = Epochs is [_, >= 0 and var storedIn] ? new LeaderEpoch(storedIn) : null,
            };
    }
}
