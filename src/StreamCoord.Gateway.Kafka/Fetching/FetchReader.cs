using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.ZNodes;
using FetchRequest = StreamCoord.Protocol.Kafka.Messages.FetchRequest;

namespace StreamCoord.Gateway.Kafka.Fetching;

/// <summary>Reads a fetch's partitions until its minimum bytes or maximum wait time is reached, without polling. Thread-safe.</summary>
internal sealed class FetchReader(
    ILocalPartitions locals,
    ILocalFollowers followers,
    IPartitionSignals signals,
    PartitionLeaders leaders,
    PreferredReplicas preferred,
    FetchLimits limits,
    ZNodeOptions znodes,
    TimeProvider time
)
{
    // Kafka's default of remote.fetch.max.wait.ms.
    private const int DownloadWaitMs = 500;

    /// <summary>Returns the final pass over the partitions. The caller disposes it or takes ownership of its memory.</summary>
    /// <param name="request">The fetch request.</param>
    /// <param name="partitions">The partitions to read.</param>
    /// <param name="client">The requesting client.</param>
    /// <param name="stopping">Ends the wait and returns the available data.</param>
    public async Task<FetchRound> ReadAsync(FetchRequest request, FetchSet partitions, FetchClient client, CancellationToken stopping)
    {
        long started = time.GetTimestamp();
        IsolationLevel isolation = request.IsolationLevel == 0 ? IsolationLevel.ReadUncommitted : IsolationLevel.ReadCommitted;
        for (int? missingCount = null; ; )
        {
            long pass = partitions.BeginPass(isolation, client, (long)time.GetElapsedTime(0).TotalMilliseconds);
            (FetchTarget, FetchSlot)[] due = partitions.ListDue();
            var round = new FetchRound(limits.BytesMaxOf(request, client), isolation, due.Length);
            await FillAsync(round, due, client);
            // A fetch that does not wait for new records still gets those in the tier, unless it has others.
            bool needsTier = round is { Downloads: not null, SizeBytes: 0 };
            TimeSpan left =
                TimeSpan.FromMilliseconds(Math.Max(request.MaxWaitMs, needsTier ? DownloadWaitMs : 0)) - time.GetElapsedTime(started);
            if (
                (round.Reaches(request.MinBytes) && !needsTier)
                || round.IsUrgent
                // There is nothing to wait for, or a topic was deleted during the wait.
                || round.MissingCount >= partitions.Count
                || round.MissingCount > (missingCount ??= round.MissingCount)
                || partitions.IsDisposed
                || left <= TimeSpan.Zero
                || stopping.IsCancellationRequested
            )
            {
                return round;
            }
            round.Dispose();
            round.Signals.ForEach(static signal => signal.Wanted?.Invoke());
            Task changed = round.HasUnwatched ? Task.CompletedTask : partitions.WaitAsync(pass);
            // Timers round down, and would end a wait of less than a millisecond at once.
            await (round.Downloads is null ? changed : Task.WhenAny([changed, .. round.Downloads]))
                .WaitAsync(TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)), time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async ValueTask FillAsync(FetchRound round, (FetchTarget, FetchSlot)[] due, FetchClient client)
    {
        try
        {
            foreach ((FetchTarget target, FetchSlot slot) in due)
            {
                if (slot.FindQuiet(target) is { } answer)
                {
                    round.Answers.Add((target, answer));
                }
                else
                {
                    await AddAsync(round, target, slot, client);
                }
            }
            limits.Count(round);
        }
        catch
        {
            round.Dispose();
            throw;
        }
    }

    private async ValueTask AddAsync(FetchRound round, FetchTarget target, FetchSlot slot, FetchClient client)
    {
        FetchSlot.Watch? watch = slot.Begin(signals.Find(target.Partition));
        if (await CheckAsync(target, client) is not ErrorCode.None and var refusal)
        {
            round.Refuse(target, refusal);
            return;
        }
        if (Refer(target, client) is var (node, range))
        {
            round.Refer(target, node, range);
            return;
        }
        if (target.Wanted.LastFetchedEpoch >= 0 && !await CheckHistoryAsync(round, target, client))
        {
            return;
        }
        FetchReply reply = await ReadAsync(target, round, client);
        // A session or a waiting fetch keeps the name that its id once had. If the replica has gone, nothing says whose records these are.
        TopicId? current = target.TopicId == Guid.Empty ? null : signals.FindTopicId(target.Partition);
        if (target.TopicId != Guid.Empty && current?.Value != target.TopicId && (current is not null || reply.Error == ErrorCode.None))
        {
            reply.Data.Dispose();
            reply = FetchRound.Refusal(current is null ? ErrorCode.NotLeaderOrFollower : ErrorCode.InconsistentTopicId);
        }
        round.Take(target, reply);
        // Looked up again, because the replica may have been replaced just before the watch began. Any later change expires the watch.
        if (watch is null || signals.Find(target.Partition) != watch.Signal)
        {
            round.HasUnwatched = true;
        }
        else if (
            reply is { Error: ErrorCode.None, Backlog: FetchBacklog.None }
            && signals.StaysReadable(target.Partition, FetchSet.QuietMsMax)
        )
        {
            watch.KeepQuiet(target, reply, round.Isolation);
            watch.Signal.Wanted?.Invoke();
        }
        else
        {
            round.Signals.Add(watch.Signal);
        }
    }

    private ValueTask<ErrorCode> CheckAsync(FetchTarget target, FetchClient client)
    {
        if (target.Topic is not { } topic)
        {
            return new(ErrorCode.UnknownTopicId);
        }
        bool isHidden = (topic == IZNodeTreeGrain.TreeName && !znodes.TopicReadable) || JournalTopics.Contains(topic);
        return isHidden || !client.Access.AllowsTopic(AclOperation.Read, topic) ? new(ErrorCode.TopicAuthorizationFailed)
            : client.ReadsFollowers ? leaders.CheckAnyAsync(target.Partition, target.Wanted.CurrentLeaderEpoch)
            : leaders.CheckAsync(target.Partition, target.Wanted.CurrentLeaderEpoch);
    }

    // Returns false if the client has read records that the log does not have (KIP-595). The round then has the partition's answer.
    private async ValueTask<bool> CheckHistoryAsync(FetchRound round, FetchTarget target, FetchClient client)
    {
        (var last, var from) = (new LeaderEpoch(target.Wanted.LastFetchedEpoch), new Offset(target.Wanted.FetchOffset));
        if (
            FindRange(target.Partition, client) is not { } range
            || from < range.LogStart
            || (last == range.Epoch && from <= range.HighWatermark)
        )
        {
            return true;
        }
        EpochEndReply end = await leaders.FindEpochEndAsync(target.Partition, last);
        if (target.TopicId != Guid.Empty && signals.FindTopicId(target.Partition)?.Value != target.TopicId)
        {
            // This is the history of another topic. The read reports that.
            return true;
        }
        if (end.Error != ErrorCode.None || end.EndOffset == Offset.None)
        {
            round.Refuse(target, end.Error == ErrorCode.None ? ErrorCode.OffsetOutOfRange : end.Error);
            return false;
        }
        if (end.Epoch.Value < last.Value || end.EndOffset < from)
        {
            round.Diverge(target, end, range);
            return false;
        }
        return true;
    }

    private PartitionRange? FindRange(TopicPartition partition, FetchClient client) =>
        locals.TryGetRange(partition) ?? FollowersFor(client)?.TryGetRange(partition);

    private (NodeId Node, PartitionRange Range)? Refer(FetchTarget target, FetchClient client) =>
        client.Rack.Length > 0
        && locals.TryGetRange(target.Partition) is { } range
        && range.LogStart.Value <= target.Wanted.FetchOffset
        && preferred.Find(target.Partition, client.Rack, client.Listener, new Offset(target.Wanted.FetchOffset)) is { } node
            ? (node, range)
            : null;

    private async ValueTask<FetchReply> ReadAsync(FetchTarget target, FetchRound round, FetchClient client)
    {
        (TopicPartition partition, var from) = (target.Partition, new Offset(target.Wanted.FetchOffset));
        (int maxBytes, bool needsOnlyOffsets) = (round.Allow(target), round.IsFull);
        // A download continues after the fetch has returned, and holds up no other partition.
        if ((locals.TryDownload(partition, from) ?? FollowersFor(client)?.TryDownload(partition, from)) is { } download)
        {
            (round.Downloads ??= []).Add(download);
            needsOnlyOffsets = true;
        }
        if (needsOnlyOffsets && FindRange(partition, client) is { } range && range.LogStart <= from && from <= range.HighWatermark)
        {
            return new FetchReply(ErrorCode.None, null, RecordData.Empty, range.HighWatermark, range.LogStart, Offset.None)
            {
                LastStableOffset = range.LastStable,
            };
        }
        if (client.SendsFiles && (Locate(locals) ?? Locate(FollowersFor(client))) is { } located)
        {
            return located;
        }
        ReadMode mode = client.SendsFiles ? ReadMode.InlineOrFiles : ReadMode.Inline;
        // Only the first batch of the whole response may exceed a limit (KIP-74).
        bool isFirst = round.SizeBytes == 0;
        FetchReply reply = await FetchAsync(Math.Max(maxBytes, 1), isFirst ? RequestMemory.BatchBytesMax : maxBytes);
        return reply.NeededBytes > 0 && isFirst && await limits.TryTakeAsync(round, reply.NeededBytes)
            ? await FetchAsync(reply.NeededBytes, reply.NeededBytes)
            : reply;

        FetchReply? Locate(IReadablePartitions? source) => source?.TryLocate(partition, from, maxBytes, round.Isolation);

        // The partition may have moved since the leadership check.
        Task<FetchReply> FetchAsync(int bytes, int batchBytes) =>
            locals.TryFetch(partition, from, bytes, batchBytes, round.Isolation, mode)
            ?? FollowersFor(client)?.TryFetch(partition, from, bytes, batchBytes, round.Isolation, mode)
            ?? Task.FromResult(FetchRound.Refusal(ErrorCode.NotLeaderOrFollower));
    }

    private ILocalFollowers? FollowersFor(FetchClient client) => client.ReadsFollowers ? followers : null;
}
