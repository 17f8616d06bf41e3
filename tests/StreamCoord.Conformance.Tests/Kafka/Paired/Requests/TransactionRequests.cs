using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>The requests of an idempotent and a transactional producer, and those that describe them.</summary>
internal static class TransactionRequests
{
    private const int TimeoutMs = 600_000;
    private const long UnknownProducer = 1_000_000_000;

    public static readonly RequestKind InitIdempotent = RequestKind.Change(_ => new InitProducerIdRequest
    {
        TransactionTimeoutMs = TimeoutMs,
    });

    public static readonly RequestKind Begin = RequestKind.Change(draw => new InitProducerIdRequest
    {
        TransactionalId = Id(draw),
        TransactionTimeoutMs = TimeoutMs,
    });

    public static readonly RequestKind Init = RequestKind.Change(draw =>
    {
        (long id, short epoch) = draw.Chance(50) && !draw.Known.MayBeInTransaction ? Producer(draw, Id(draw)) : (-1, (short)-1);
        if (id >= 0 && !draw.IsLast)
        {
            // After a request with the previous epoch, Kafka has forgotten how the last transaction ended.
            epoch = Math.Max(epoch, draw.Known.Producers.GetValueOrDefault(Id(draw)).Epoch);
        }
        return new InitProducerIdRequest
        {
            TransactionalId = draw.Mostly(Id(draw), ""),
            TransactionTimeoutMs = draw.Mostly(TimeoutMs, 0, int.MaxValue),
            ProducerId = id,
            ProducerEpoch = epoch,
        };
    });

    public static readonly RequestKind ProduceIdempotent = RequestKind.Change(draw => Producing(draw, null));

    public static readonly RequestKind Produce = RequestKind.Change(draw => Producing(draw, Id(draw)));

    public static readonly RequestKind AddPartitions = RequestKind.Change(draw =>
    {
        (long id, short epoch) = Producer(draw, Id(draw));
        AddPartitionsToTxnRequest.AddPartitionsToTxnTopic[] topics = draw.Topics(
            name => new AddPartitionsToTxnRequest.AddPartitionsToTxnTopic { Name = name, Partitions = draw.Partitions() }
        );
        return new AddPartitionsToTxnRequest
        {
            Transactions =
            [
                new()
                {
                    TransactionalId = Id(draw),
                    ProducerId = id,
                    ProducerEpoch = epoch,
                    VerifyOnly = draw.Chance(30),
                    Topics = topics,
                },
            ],
            V3AndBelowTransactionalId = Id(draw),
            V3AndBelowProducerId = id,
            V3AndBelowProducerEpoch = epoch,
            V3AndBelowTopics = topics,
        };
    });

    public static readonly RequestKind AddOffsets = RequestKind.Change(draw =>
    {
        (long id, short epoch) = Producer(draw, Id(draw));
        return new AddOffsetsToTxnRequest
        {
            TransactionalId = Id(draw),
            ProducerId = id,
            ProducerEpoch = epoch,
            GroupId = GroupRequests.Own(draw),
        };
    });

    public static readonly RequestKind CommitOffsets = RequestKind.Change(draw =>
    {
        (long id, short epoch) = Producer(draw, Id(draw));
        (string member, int generation) = draw.Version < 5 || draw.IsLast ? draw.Mostly(("", -1), ("x", 1)) : ("", -1);
        return new TxnOffsetCommitRequest
        {
            TransactionalId = Id(draw),
            GroupId = GroupRequests.Own(draw),
            ProducerId = id,
            ProducerEpoch = epoch,
            MemberId = member,
            GenerationId = generation,
            Topics = draw.Topics(name => new TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic
            {
                Name = name,
                TopicId = draw.IdOf(name),
                Partitions = draw.Partitions(index => new TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition
                {
                    PartitionIndex = index,
                    CommittedOffset = draw.Below(100),
                    CommittedLeaderEpoch = draw.Of(-1, 0),
                    CommittedMetadata = draw.Of(null, "", "note"),
                }),
            }),
        };
    });

    public static readonly RequestKind End = RequestKind.Change(draw =>
    {
        (long id, short epoch) = Producer(draw, Id(draw));
        return new EndTxnRequest
        {
            TransactionalId = Id(draw),
            ProducerId = id,
            ProducerEpoch = epoch,
            Committed = draw.Chance(60),
        };
    });

    /// <summary>The abort of an administrator, for a producer that has no transaction.</summary>
    public static readonly RequestKind WriteMarkers = RequestKind.Change(draw => new WriteTxnMarkersRequest
    {
        Markers =
        [
            new()
            {
                ProducerId = UnknownProducer,
                Topics = draw.Topics(name => new WriteTxnMarkersRequest.WritableTxnMarkerTopic
                {
                    Name = name,
                    PartitionIndexes = [draw.Of(7, 8)],
                }),
            },
        ],
    });

    public static readonly RequestKind Describe = RequestKind.Read(draw => new DescribeTransactionsRequest
    {
        TransactionalIds = draw.Some(() => draw.Mostly(Id(draw), draw.Name("unknown"), "")),
    });

    public static readonly RequestKind List = RequestKind.Read(draw => new ListTransactionsRequest
    {
        StateFilters = draw.Chance(50) ? [] : draw.Some(() => draw.Of("Ongoing", "Empty", "CompleteCommit", "CompleteAbort", "Unheard")),
        ProducerIdFilters = draw.Chance(70) ? [] : [Producer(draw, Id(draw)).Id],
        DurationFilter = draw.Mostly(-1, TimeoutMs),
        TransactionalIdPattern = draw.Of(null, "", draw.Name(".*"), draw.Name("y"), "("),
    });

    public static readonly RequestKind DescribeProducers = RequestKind.Read(draw => new DescribeProducersRequest
    {
        Topics = draw.Topics(name => new DescribeProducersRequest.TopicRequest { Name = name, PartitionIndexes = draw.Partitions() }),
    });

    public static string Id(Draw draw) => draw.Name("x");

    private static (long Id, short Epoch) Producer(Draw draw, string transactionalId)
    {
        (long id, short epoch) = draw.Known.Producers.GetValueOrDefault(transactionalId, (UnknownProducer, (short)0));
        return draw.Mostly((id, epoch), (id, (short)Math.Max(0, epoch - 1)), (id, (short)(epoch + 1)), (UnknownProducer + 1, epoch));
    }

    private static ProduceRequest Producing(Draw draw, string? transactionalId)
    {
        (long id, short epoch) = Producer(draw, transactionalId ?? "");
        if (transactionalId is not null && !draw.IsLast)
        {
            // After a batch from a future epoch, Kafka refuses the next valid one.
            epoch = Math.Min(epoch, draw.Known.Producers.GetValueOrDefault(transactionalId).Epoch);
        }
        return LogRequests.Producing(draw, transactionalId, -1, Batch);

        byte[] Batch(string topic, int partition)
        {
            int next = draw.Known.NextSequences.GetValueOrDefault((id, epoch, topic, partition));
            int sequence = draw.Mostly(
                next,
                0,
                Math.Max(0, next - 1),
                next == 0 && (transactionalId is null || draw.Version < 12) ? 0 : next + 1
            );
            // The same holds for an old sequence number, if the partition is not in the transaction.
            sequence = transactionalId is null || draw.IsLast ? sequence : Math.Max(sequence, next);
            return LogRequests.Batch(
                draw,
                new RecordBatchBuilder
                {
                    ProducerId = id,
                    ProducerEpoch = epoch,
                    BaseSequence = sequence,
                    IsTransactional = transactionalId is not null,
                }
            );
        }
    }
}
