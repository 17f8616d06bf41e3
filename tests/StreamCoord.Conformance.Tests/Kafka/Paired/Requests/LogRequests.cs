using StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;
using FetchRequest = StreamCoord.Protocol.Kafka.Messages.FetchRequest;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>Requests that write, read and trim partitions.</summary>
internal static class LogRequests
{
    private const int BytesMax = 1_000_000;

    private static readonly long FirstTimestampMs = MessageText.StartMs - 3_600_000;

    public static readonly RequestKind Produce = RequestKind.Change(draw =>
        Producing(draw, null, draw.Mostly(draw.Of<short>(-1, 1, 1, 0), draw.Of<short>(1, 1, 2)), (_, _) => Batch(draw, new()))
    );

    public static readonly RequestKind Fetch = RequestKind.Read(Fetching);

    public static readonly RequestKind FetchInSession = RequestKind
        .Change(draw =>
        {
            FetchRequest fetch = Fetching(draw);
            (int id, int epoch) = draw.Known.FetchSession;
            (fetch.SessionId, fetch.SessionEpoch) = (id, draw.Mostly(epoch, 0, -1, epoch + 1));
            if (draw.Version == 12)
            {
                // A later fetch in an older version could not be told of a divergence.
                fetch.Topics.SelectMany(topic => topic.Partitions).ToList().ForEach(partition => partition.LastFetchedEpoch = -1);
            }
            if (fetch.SessionEpoch == 0 && !draw.IsLast && fetch.Topics.All(topic => topic.Partitions.Count == 0))
            {
                fetch.SessionEpoch = -1;
            }
            if (fetch.SessionEpoch > 0 && draw.Chance(50))
            {
                fetch.Topics = [];
                fetch.ForgottenTopicsData = draw.Chance(50)
                    ? []
                    : draw.Topics(name => new FetchRequest.ForgottenTopic
                    {
                        Topic = name,
                        TopicId = draw.IdOf(name),
                        Partitions = draw.Partitions(),
                    });
            }
            return fetch;
        })
        .From(7);

    public static readonly RequestKind ListOffsets = RequestKind.Read(draw => new ListOffsetsRequest
    {
        ReplicaId = -1,
        IsolationLevel = draw.Of<sbyte>(0, 1),
        TimeoutMs = Draw.TimeoutMs,
        Topics = draw.Topics(name => new ListOffsetsRequest.ListOffsetsTopic
        {
            Name = name,
            Partitions = draw.Partitions(index => new ListOffsetsRequest.ListOffsetsPartition
            {
                PartitionIndex = index,
                CurrentLeaderEpoch = LeaderEpoch(draw),
                Timestamp = draw.Of(
                    -1,
                    -1,
                    -1,
                    -2,
                    -2,
                    draw.Known.Trimmed.Contains(name) && !draw.IsLast ? -1 : -3,
                    draw.Of(-4, -5, -6, 0),
                    FirstTimestampMs + draw.Below(12)
                ),
            }),
        }),
    });

    public static readonly RequestKind DeleteRecords = RequestKind.Change(draw => new DeleteRecordsRequest
    {
        TimeoutMs = Draw.TimeoutMs,
        Topics = draw.Topics(name => new DeleteRecordsRequest.DeleteRecordsTopic
        {
            Name = name,
            Partitions = draw.Partitions(index => new DeleteRecordsRequest.DeleteRecordsPartition
            {
                PartitionIndex = index,
                Offset = draw.Mostly(draw.Offset(name, index), -1, -1, -2),
            }),
        }),
    });

    public static readonly RequestKind EpochEnd = RequestKind.Read(draw => new OffsetForLeaderEpochRequest
    {
        ReplicaId = -1,
        Topics = draw.Topics(name => new OffsetForLeaderEpochRequest.OffsetForLeaderTopic
        {
            Topic = name,
            Partitions = draw.Partitions(index => new OffsetForLeaderEpochRequest.OffsetForLeaderPartition
            {
                Partition = index,
                CurrentLeaderEpoch = LeaderEpoch(draw),
                LeaderEpoch = draw.Mostly(0, -1, 50),
            }),
        }),
    });

    public static ListOffsetsRequest ListAllEnds(string prefix) =>
        new()
        {
            ReplicaId = -1,
            Topics =
            [
                .. Draw.TopicNames.Select(name => new ListOffsetsRequest.ListOffsetsTopic
                {
                    Name = prefix + name,
                    Partitions =
                    [
                        .. Enumerable
                            .Range(0, 3)
                            .Select(index => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = index, Timestamp = -1 }),
                    ],
                }),
            ],
        };

    public static ProduceRequest Producing(Draw draw, string? transactionalId, short acks, Func<string, int, byte[]> batch)
    {
        draw.RepeatPercent = draw.IsLast ? 30 : 0;
        return new()
        {
            TransactionalId = transactionalId,
            Acks = acks,
            TimeoutMs = Draw.TimeoutMs,
            TopicData = draw.Topics(name => new ProduceRequest.TopicProduceData
            {
                Name = name,
                TopicId = draw.IdOf(name),
                PartitionData = draw.Partitions(index => new ProduceRequest.PartitionProduceData
                {
                    Index = index,
                    Records = batch(name, index),
                }),
            }),
        };
    }

    /// <summary>Chooses a codec, and fills and disposes the builder.</summary>
    public static byte[] Batch(Draw draw, RecordBatchBuilder builder)
    {
        CompressionCodec codec = draw.Mostly(CompressionCodec.None, Enum.GetValues<CompressionCodec>());
        builder.Codec = codec == CompressionCodec.Zstd && draw.Version < 7 && !draw.IsLast ? CompressionCodec.Gzip : codec;
        return Records(draw, builder);
    }

    /// <summary>Fills and disposes the builder.</summary>
    public static byte[] Records(Draw draw, RecordBatchBuilder builder)
    {
        using (builder)
        {
            for (int left = draw.Of(1, 1, 2, 3); left > 0; left--)
            {
                NullableBytes key = draw.Chance(10) ? NullableBytes.Null : new[] { (byte)draw.Below(3) };
                builder.Append(FirstTimestampMs + draw.Below(10), key, new byte[draw.Of(0, 5, 100)]);
            }
            using RecordData built = builder.Build();
            return built.Bytes.ToArray();
        }
    }

    private static int LeaderEpoch(Draw draw) => draw.Mostly(draw.Of(-1, 0), -1, 50);

    private static FetchRequest Fetching(Draw draw) =>
        new()
        {
            MaxWaitMs = draw.Chance(30) ? draw.WaitMs : 0,
            MinBytes = draw.Mostly(1, 0, 200, BytesMax),
            MaxBytes = draw.Mostly(BytesMax, 0, 150),
            IsolationLevel = draw.Of<sbyte>(0, 1),
            Topics = draw.Topics(name => new FetchRequest.FetchTopic
            {
                Topic = name,
                TopicId = draw.IdOf(name),
                Partitions = draw.Partitions(index => new FetchRequest.FetchPartition
                {
                    Partition = index,
                    CurrentLeaderEpoch = LeaderEpoch(draw),
                    FetchOffset = draw.Offset(name, index),
                    LastFetchedEpoch = draw.Mostly(-1, 0, 0, 50),
                    PartitionMaxBytes = draw.Mostly(BytesMax, 0, 150),
                }),
            }),
        };
}
