using System.Buffers.Binary;
using System.Runtime.InteropServices;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Connections;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Transactions;
using PartitionAnswer = StreamCoord.Protocol.Kafka.Messages.ProduceResponse.PartitionProduceResponse;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Appends batches to partitions. They stay in the request frame until they are written; the handler neither copies nor parses records.
/// </summary>
/// <remarks>A connection's appends are queued in request order, as idempotent producers require.</remarks>
internal sealed class ProduceHandler(
    IGrainFactory grains,
    ILocalPartitions locals,
    TopicIdLookup topicIds,
    PartitionLeaders leaders,
    LeaderHints hints
) : IApiHandler
{
    private const int BatchLengthAt = 8;
    private const int BytesBeforeLengthEnd = 12;
    private const int MagicAt = 16;
    private const byte Magic = 2;

    private const short FirstVersionWithHints = 10;

    // Version 11 adds abortable transaction errors. Version 12 adds partitions to the transaction implicitly (KIP-890).
    private const short FirstVersionWithAbortable = 11;
    private const short FirstVersionThatEnters = 12;
    private const short FirstVersionWithTopicIds = 13;

    /// <inheritdoc/>
    public short ApiKey => ProduceRequest.ApiKey;

    /// <summary>
    /// Old versions are advertised because librdkafka requires them to enable compression (KAFKA-18659), but such requests are rejected.
    /// </summary>
    public short VersionMin => 0;

    /// <inheritdoc/>
    public short VersionMax => ProduceRequest.VersionMax;

    /// <inheritdoc/>
    public bool IsFlexible(short version) => ProduceRequest.IsFlexible(version);

    /// <inheritdoc/>
    public async ValueTask<Task<KafkaResponse>> BeginAsync(ReadOnlyMemory<byte> body, KafkaRequestContext context)
    {
        ProduceRequest request = Read(body, context.Version);
        context.Throttle.Produced(body.Length);
        context.Client.CountIn(body.Length);
        bool mayUseId =
            request.TransactionalId is null || context.Access.AllowsTransactionalId(AclOperation.Write, request.TransactionalId);
        IReadOnlyDictionary<Guid, string>? names =
            context.Version >= FirstVersionWithTopicIds
                ? await topicIds.FindNamesAsync(request.TopicData.Select(topic => topic.TopicId))
                : null;
        List<PendingProduce> appends = [];
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            string? name = names is null ? topic.Name : names.GetValueOrDefault(topic.TopicId);
            AppendReply? refusal =
                name is null ? AppendReply.Refused(ErrorCode.UnknownTopicId, "There is no topic with this id.")
                : !mayUseId ? AppendReply.Refused(ErrorCode.TransactionalIdAuthorizationFailed, Access.Refusal(AclOperation.Write))
                : !context.Access.AllowsTopic(AclOperation.Write, name)
                    ? AppendReply.Refused(ErrorCode.TopicAuthorizationFailed, Access.Refusal(AclOperation.Write))
                : null;
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                var place = new TopicPartition(name ?? "", partition.Index);
                appends.Add(
                    new PendingProduce(topic.Name, topic.TopicId, place, partition.Records.GetValueOrDefault())
                    {
                        Reply = refusal is null ? null : Task.FromResult(refusal),
                        Refusal = Check(partition.Records, request),
                    }
                );
            }
        }
        if (appends.Count > 1)
        {
            await leaders.PrepareAsync(appends.Where(append => append.IsValid).Select(append => append.Partition));
        }
        if (request.TransactionalId is { } transactionalId)
        {
            await AdmitAsync(appends.FindAll(append => append.IsValid), transactionalId, context.Version);
        }
        foreach (PendingProduce append in appends)
        {
            var mark = SequenceMark.Of(append.Batch.Span);
            append.Reply ??= context.Client.Appends.FollowAsync(
                append.Partition,
                await BeginAppendAsync(append, mark, request, context),
                mark
            );
        }
        return AnswerAsync(appends, request.Acks, context);
    }

    private static ProduceRequest Read(ReadOnlyMemory<byte> body, short version)
    {
        if (version < ProduceRequest.VersionMin)
        {
            throw new KafkaFormatException(
                $"Produce version {version} carries record formats from before Kafka 0.11, which are not supported."
            );
        }
        var reader = new KafkaReader(body);
        return ProduceRequest.Read(ref reader, version);
    }

    private async ValueTask<Task<AppendReply>> BeginAppendAsync(
        PendingProduce pending,
        SequenceMark mark,
        ProduceRequest request,
        KafkaRequestContext context
    )
    {
        if (pending.Refusal is { } refusal)
        {
            return Task.FromResult(refusal);
        }
        TopicPartition partition = pending.Partition;
        TopicId? topicId = context.Version >= FirstVersionWithTopicIds ? new(pending.TopicId) : null;
        var append = new AppendRequest(new RecordData(MemoryMarshal.AsMemory(pending.Batch)), (RequiredAcks)request.Acks)
        {
            BeginsAtZero = request.TransactionalId is not null && context.Version >= FirstVersionThatEnters,
            Sender = context.Client.NameAs(context.ClientId),
            Writer = context.Client.DescribeAs(context.ClientId),
            ClientId = context.ClientId,
            TopicId = topicId,
            FollowsUnconfirmed = context.Client.Appends.FollowsUnconfirmed(partition, mark),
        };
        if (locals.TryAppend(partition, append) is { } begun)
        {
            return begun;
        }
        // Let the grain take leadership, then append through the local queue, which preserves the order.
        if (await TakeOverAsync(partition) is { } unserved)
        {
            return Task.FromResult(unserved);
        }
        return locals.TryAppend(partition, append)
            ?? Task.FromResult(await AppendByGrainAsync(grains.GetGrain<IPartitionGrain>(partition.ToString()), append));
    }

    private async ValueTask<AppendReply?> TakeOverAsync(TopicPartition partition)
    {
        // A new leader accepts writes even before it knows its high watermark.
        ErrorCode error = await leaders.EnsureLedAsync(partition);
        return error is ErrorCode.None or ErrorCode.OffsetNotAvailable
            ? null
            : AppendReply.Refused(error, $"{partition} cannot be written through this broker: {error.WireName()}.");
    }

    // Asks the coordinator once for the whole request, and refuses the appends that it does not admit.
    private async ValueTask AdmitAsync(List<PendingProduce> appends, string transactionalId, short version)
    {
        bool enters = version >= FirstVersionThatEnters;
        IReadOnlyList<TransactionReply> replies = await locals.AdmitAllAsync(
            appends.ConvertAll(append => (append.Partition, append.Batch)),
            transactionalId,
            enters
        );
        for (int i = 0; i < appends.Count; i++)
        {
            (PendingProduce append, TransactionReply admitted) = (appends[i], replies[i]);
            if (admitted.Error == ErrorCode.NotLeaderOrFollower && (append.Refusal = await TakeOverAsync(append.Partition)) is null)
            {
                admitted = await locals.AdmitAsync(append.Partition, transactionalId, append.Batch, enters);
            }
            if (admitted.Error != ErrorCode.None)
            {
                append.Refusal ??= AppendReply.Refused(ErrorOf(admitted.Error, version), admitted.Message ?? "");
            }
        }
    }

    // Maps errors to codes that the producer's version understands, as Kafka does.
    private static ErrorCode ErrorOf(ErrorCode error, short version) =>
        error switch
        {
            ErrorCode.ProducerFenced => ErrorCode.InvalidProducerEpoch,
            ErrorCode.TransactionAbortable when version < FirstVersionWithAbortable => ErrorCode.InvalidTxnState,
            ErrorCode.ConcurrentTransactions when version < FirstVersionThatEnters => ErrorCode.NotEnoughReplicas,
            ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator =>
                ErrorCode.NotEnoughReplicas,
            _ => error,
        };

    // A condition that cannot be checked yet gets the code that all producers retry, and that says that nothing was written.
    private static ErrorCode ErrorOf(AppendReply reply, short version) =>
        reply.Error == ErrorCode.OffsetNotAvailable || (reply.Error == ErrorCode.ConcurrentTransactions && version < FirstVersionThatEnters)
            ? ErrorCode.NotEnoughReplicas
            : OlderErrors.OfProduce(reply.Error, version);

    // Awaited one at a time to preserve order. The batch is copied because the grain may still use it after the call times out.
    private static Task<AppendReply> AppendByGrainAsync(IPartitionGrain grain, AppendRequest append) =>
        grain.Append(append with { Data = new RecordData(append.Data.Bytes.ToArray()) });

    private static AppendReply? Check(ReadOnlyMemory<byte>? records, ProduceRequest request)
    {
        if (request.Acks is < -1 or > 1)
        {
            return AppendReply.Refused(ErrorCode.InvalidRequiredAcks, $"acks is {request.Acks}; it must be -1, 0 or 1.");
        }
        return
            records is { Length: > MagicAt } bytes
            && bytes.Span[MagicAt] == Magic
            && BinaryPrimitives.ReadInt32BigEndian(bytes.Span[BatchLengthAt..]) == bytes.Length - BytesBeforeLengthEnd
            ? null
            : AppendReply.Refused(ErrorCode.InvalidRecord, "A produce request must contain exactly one v2 record batch per partition.");
    }

    private async Task<KafkaResponse> AnswerAsync(List<PendingProduce> appends, short acks, KafkaRequestContext context)
    {
        // Wait for every append, even if one fails: the frame that holds the batches is released afterwards.
        AppendReply[] replies = appends is [var only] ? [await only.Reply!] : await Task.WhenAll(appends.Select(append => append.Reply!));
        if (acks != 0)
        {
            return new KafkaResponse(Describe(appends, replies, context), context.Version, ProduceResponse.IsFlexible(context.Version), []);
        }
        // With acks=0, closing the connection is the only way to report a failure.
        return Array.Find(replies, reply => reply.Error != ErrorCode.None) is { } failed
            ? throw new KafkaCloseException($"A record that was sent with acks=0 was not written: {failed.Message}")
            : KafkaResponse.None;
    }

    // Groups consecutive partitions of the same topic, as in the request.
    private ProduceResponse Describe(List<PendingProduce> appends, AppendReply[] replies, KafkaRequestContext context)
    {
        List<ProduceResponse.TopicProduceResponse> topics = [];
        List<ProduceResponse.NodeEndpoint> endpoints = [];
        for (int i = 0; i < appends.Count; )
        {
            PendingProduce first = appends[i];
            List<PartitionAnswer> partitions = [];
            for (; i < appends.Count && appends[i].Topic == first.Topic && appends[i].TopicId == first.TopicId; i++)
            {
                bool needsHint = replies[i].Error == ErrorCode.NotLeaderOrFollower && context.Version >= FirstVersionWithHints;
                LeaderHint? hint = needsHint ? hints.Find(appends[i].Partition) : null;
                partitions.Add(Describe(appends[i].Partition.Partition, replies[i], hint, context.Version));
                if (hint is not null && hints.Reach(hint, context.Client.Listener) is { } leader)
                {
                    AddEndpoint(endpoints, leader);
                }
            }
            topics.Add(
                new()
                {
                    Name = first.Topic,
                    TopicId = first.TopicId,
                    PartitionResponses = partitions,
                }
            );
        }
        return new ProduceResponse { Responses = topics, NodeEndpoints = endpoints };
    }

    private static void AddEndpoint(List<ProduceResponse.NodeEndpoint> endpoints, LiveBroker broker)
    {
        if (!endpoints.Exists(endpoint => endpoint.NodeId == broker.NodeId.Value))
        {
            endpoints.Add(
                new()
                {
                    NodeId = broker.NodeId.Value,
                    Host = broker.Host,
                    Port = broker.Port,
                    Rack = broker.Rack,
                }
            );
        }
    }

    private static PartitionAnswer Describe(int partition, AppendReply reply, LeaderHint? leads, short version) =>
        new()
        {
            Index = partition,
            ErrorCode = (short)ErrorOf(reply, version),
            RecordErrors = RecordErrorsOf(reply),
            BaseOffset = reply.BaseOffset.Value,
            LogAppendTimeMs = reply.LogAppendTimeMs,
            LogStartOffset = reply.LogStartOffset.Value,
            ErrorMessage = reply.Message,
            CurrentLeader = leads is null ? null : new() { LeaderId = leads.Broker.NodeId.Value, LeaderEpoch = leads.Epoch.Value },
        };

    // With these, a client fails the batch's other records with an error that says they are not to blame.
    private static ProduceResponse.BatchIndexAndErrorMessage[] RecordErrorsOf(AppendReply reply) =>
        reply switch
        {
            { Conflicts: { } conflicts } =>
            [
                .. conflicts.Select(conflict => new ProduceResponse.BatchIndexAndErrorMessage
                {
                    BatchIndex = conflict.RecordIndex,
                    BatchIndexErrorMessage = conflict.Message,
                }),
            ],
            { InvalidRecordIndex: { } index } => [new() { BatchIndex = index, BatchIndexErrorMessage = reply.Message }],
            _ => [],
        };

    /// <summary>One partition's part of a request.</summary>
    private sealed record PendingProduce(string Topic, Guid TopicId, TopicPartition Partition, ReadOnlyMemory<byte> Batch)
    {
        /// <summary>Why the batch or its transaction is refused. The producer's later batches depend on that.</summary>
        public AppendReply? Refusal { get; set; }

        /// <summary>Set at once if the whole topic is refused, and otherwise when the append begins.</summary>
        public Task<AppendReply>? Reply { get; set; }

        public bool IsValid => Reply is null && Refusal is null;
    }
}
