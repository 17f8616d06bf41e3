using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Shares;
using StreamCoord.Groups;
using StreamCoord.Memory;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Applies a share consumer's acknowledgements, and then locks records for it in the partitions of its session.</summary>
internal sealed class ShareFetchHandler(
    ShareSessions sessions,
    ShareTargets targets,
    ISharePartitions partitions,
    RequestMemory memory,
    TimeProvider time
) : IApiHandler
{
    private const sbyte BatchOptimized = 0;
    private const sbyte RecordLimit = 1;
    private const int WorkingWaitMsMin = 5;

    public short ApiKey => ShareFetchRequest.ApiKey;

    public short VersionMin => ShareFetchRequest.VersionMin;

    public short VersionMax => ShareFetchRequest.VersionMax;

    public bool IsFlexible(short version) => true;

    public ValueTask<Task<KafkaResponse>> BeginAsync(ReadOnlyMemory<byte> body, KafkaRequestContext context)
    {
        var reader = new KafkaReader(body);
        return new(AnswerAsync(ShareFetchRequest.Read(ref reader, context.Version), context));
    }

    private async Task<KafkaResponse> AnswerAsync(ShareFetchRequest request, KafkaRequestContext context)
    {
        ILookup<ShareKey, WireAcknowledgement> sent = AcknowledgementsOf(request);
        var refusal = new GroupReply(ErrorCode.InvalidRequest, Check(request, sent.Count > 0));
        if (
            refusal.Message is not null
            || sessions.Enter(request.GroupId, request.MemberId, request.ShareSessionEpoch, context, out refusal) is not { } session
        )
        {
            return await RefuseAsync(refusal, request, context);
        }
        ShareKey[] named =
        [
            .. request
                .Topics.SelectMany(topic => topic.Partitions.Select(each => new ShareKey(topic.TopicId, each.PartitionIndex)))
                .Distinct(),
        ];
        if (
            sessions.Update(
                session,
                named,
                request.ForgottenTopicsData.SelectMany(topic => topic.Partitions.Select(index => new ShareKey(topic.TopicId, index)))
            )
            is not { } fetched
        )
        {
            return await RefuseAsync(new(ErrorCode.InvalidRequest, "The share session has too many partitions."), request, context);
        }
        List<ShareTarget> all = await targets.ResolveAsync([.. fetched.Union(named)], context.Access);
        GroupReply[] results = await targets.AcknowledgeAsync(session, all, sent, request.IsRenewAck);
        IReadOnlyList<TakenRecords> taken = await TakeAsync(session, all[..fetched.Length], request, context);
        if (taken.Any(each => !MayStillRead(context, session.GroupId, each.Partition.Topic)))
        {
            // This gives the records to the other members. The client's next request gets the usual refusal.
            taken.ToList().ForEach(each => each.Data.Dispose());
            await sessions.CloseAsync(session);
            return await RefuseAsync(
                new(ErrorCode.ShareSessionNotFound, "A permission was revoked while the fetch waited."),
                request,
                context
            );
        }
        Dictionary<SharePartitionId, TakenRecords> byPartition = taken.ToDictionary(each => each.Partition);
        var response = new ShareFetchResponse
        {
            AcquisitionLockTimeoutMs = partitions.SettingsOf(session.GroupId).LockDurationMs,
            Responses =
            [
                .. all.Zip(results, (target, result) =>
                        (Target: target, Result: result, Taken: byPartition.GetValueOrDefault(target.Partition))
                    )
                    .Where(each => each.Taken is not null || each.Target.Error != ErrorCode.None || named.Contains(each.Target.Key))
                    .GroupBy(each => each.Target.Key.TopicId, each => Report(each.Target, each.Result, each.Taken))
                    .Select(topic => new ShareFetchResponse.ShareFetchableTopicResponse { TopicId = topic.Key, Partitions = [.. topic] }),
            ],
            NodeEndpoints =
            [
                .. targets
                    .LeadersOf(all, context)
                    .Select(broker => new ShareFetchResponse.NodeEndpoint
                    {
                        NodeId = broker.NodeId.Value,
                        Host = broker.Host,
                        Port = broker.Port,
                        Rack = broker.Rack,
                    }),
            ],
        };
        long sizeBytes = taken.Sum(each => (long)each.Data.Bytes.Length);
        context.Throttle.Delivered(sizeBytes);
        context.Client.CountOut(sizeBytes);
        memory.Take(sizeBytes);
        return new(response, context.Version, hasTags: true, [.. taken.Select(each => each.Data), new Reservation(memory, sizeBytes)]);
    }

    private async Task<IReadOnlyList<TakenRecords>> TakeAsync(
        ShareSession session,
        List<ShareTarget> fetched,
        ShareFetchRequest request,
        KafkaRequestContext context
    )
    {
        if (request.ShareSessionEpoch == ShareSessions.Closing)
        {
            await sessions.CloseAsync(session);
            return [];
        }
        SharePartitionId[] served = [.. fetched.Where(target => target.Error == ErrorCode.None).Select(target => target.Partition)];
        int bytesMax = (int)Math.Min(request.MaxBytes, Math.Min(memory.AnswerBytesMax, context.Throttle.FetchBytesMax));
        var take = new TakeRequest(session.MemberId, request.MaxRecords, bytesMax, WaitMsOf(session, request))
        {
            RoundsUp = request.ShareAcquireMode == BatchOptimized,
            RangeRecords = request.BatchSize,
        };
        IReadOnlyList<TakenRecords> taken = await partitions.TakeAsync(session.GroupId, served, take, context.Stopping);
        session.DeliveredAt = taken.Any(each => each.Acquired.Count > 0) ? time.GetTimestamp() : session.DeliveredAt;
        await sessions.NoteAsync(session, taken.Select(each => each.Partition));
        return taken;
    }

    // Java's client sometimes fetches while it still works, and cannot acknowledge until that fetch returns. The next record of a key then
    // waits too. So the fetch waits only a fraction of the time that the work has taken.
    private int WaitMsOf(ShareSession session, ShareFetchRequest request) =>
        session.DeliveredAt is { } delivered
            ? (int)Math.Min(request.MaxWaitMs, WorkingWaitMsMin + (time.GetElapsedTime(delivered).TotalMilliseconds / 4))
            : request.MaxWaitMs;

    private async Task<KafkaResponse> RefuseAsync(GroupReply refusal, ShareFetchRequest request, KafkaRequestContext context)
    {
        // Clients retry at once.
        if (refusal.Error == ErrorCode.ShareSessionLimitReached)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(0, request.MaxWaitMs)), time, context.Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return new(
            new ShareFetchResponse { ErrorCode = (short)refusal.Error, ErrorMessage = refusal.Message },
            context.Version,
            hasTags: true,
            []
        );
    }

    private static bool MayStillRead(KafkaRequestContext context, string group, string topic) =>
        context.Client.Sasl.FindRevocation() is null
        && context.Access.AllowsGroup(AclOperation.Read, group)
        && context.Access.AllowsTopic(AclOperation.Read, topic);

    private static string? Check(ShareFetchRequest request, bool acknowledges) =>
        request switch
        {
            { ShareSessionEpoch: ShareSessions.Opening } when acknowledges => "The request that opens a share session cannot acknowledge.",
            { ShareAcquireMode: not (BatchOptimized or RecordLimit) } => $"There is no acquire mode {request.ShareAcquireMode}.",
            { IsRenewAck: true } and not { MaxWaitMs: 0, MinBytes: 0, MaxBytes: 0, MaxRecords: 0 } =>
                "With IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0.",
            _ => null,
        };

    private static ILookup<ShareKey, WireAcknowledgement> AcknowledgementsOf(ShareFetchRequest request) =>
        (
            from topic in request.Topics
            from partition in topic.Partitions
            from batch in partition.AcknowledgementBatches
            select (Key: new ShareKey(topic.TopicId, partition.PartitionIndex), Batch: batch)
        ).ToLookup(
            each => each.Key,
            each => new WireAcknowledgement(each.Batch.FirstOffset, each.Batch.LastOffset, each.Batch.AcknowledgeTypes)
        );

    private static ShareFetchResponse.PartitionData Report(ShareTarget target, GroupReply acknowledged, TakenRecords? taken) =>
        new()
        {
            PartitionIndex = target.Key.Partition,
            // Of the retriable errors, this is the one that every share consumer retries.
            ErrorCode = (short)(taken?.Error.IsRetriable() == true ? ErrorCode.NotLeaderOrFollower : taken?.Error ?? target.Error),
            ErrorMessage = taken?.Message,
            AcknowledgeErrorCode = (short)acknowledged.Error,
            AcknowledgeErrorMessage = acknowledged.Message,
            CurrentLeader = new() { LeaderId = target.Hint?.Broker.NodeId.Value ?? -1, LeaderEpoch = target.Hint?.Epoch.Value ?? -1 },
            Records = taken?.Data.Bytes ?? Memory<byte>.Empty,
            AcquiredRecords =
            [
                .. (taken?.Acquired ?? []).Select(range => new ShareFetchResponse.AcquiredRecordsData
                {
                    FirstOffset = range.First,
                    LastOffset = range.Last,
                    DeliveryCount = (short)range.DeliveryCount,
                }),
            ],
        };

    private sealed class Reservation(RequestMemory memory, long sizeBytes) : IDisposable
    {
        public void Dispose() => memory.Return(sizeBytes);
    }
}
