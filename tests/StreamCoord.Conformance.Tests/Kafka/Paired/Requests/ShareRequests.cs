using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>The requests with which a share group's member acquires and acknowledges records, and those for the group's offsets.</summary>
internal static class ShareRequests
{
    private const sbyte Release = 2;
    private const sbyte Reject = 3;
    private const string Member = "AAAAAAAAAAAAAAAAAAAAAg";

    public static readonly RequestKind Fetch = RequestKind.Change(draw =>
    {
        int epoch = Epoch(draw);
        (Guid topic, int partition) = Partition(draw);
        (long first, long last, sbyte type) = Acknowledgement(draw, topic, partition);
        // In Kafka, a fetch races with the release that it carries.
        bool acknowledges = draw.Chance(epoch == 0 ? 5 : 40) && type != Release;
        ShareFetchRequest.FetchPartition wanted = new()
        {
            PartitionIndex = partition,
            AcknowledgementBatches = acknowledges
                ?
                [
                    new()
                    {
                        FirstOffset = first,
                        LastOffset = last,
                        AcknowledgeTypes = [type],
                    },
                ]
                : [],
        };
        return new ShareFetchRequest
        {
            GroupId = GroupRequests.Own(draw),
            MemberId = Member,
            ShareSessionEpoch = epoch,
            MaxWaitMs = draw.WaitMs,
            MinBytes = 1,
            MaxRecords = 500,
            BatchSize = 500,
            Topics = draw.Chance(80) ? [new() { TopicId = topic, Partitions = [wanted] }] : [],
        };
    });

    public static readonly RequestKind Acknowledge = RequestKind.Change(draw =>
    {
        (Guid topic, int partition) = Partition(draw);
        (long first, long last, sbyte type) = Acknowledgement(draw, topic, partition);
        ShareAcknowledgeRequest.AcknowledgePartition acknowledged = new()
        {
            PartitionIndex = partition,
            AcknowledgementBatches =
            [
                new()
                {
                    FirstOffset = first,
                    LastOffset = last,
                    AcknowledgeTypes = [type],
                },
            ],
        };
        return new ShareAcknowledgeRequest
        {
            GroupId = GroupRequests.Own(draw),
            MemberId = Member,
            ShareSessionEpoch = Epoch(draw),
            Topics = draw.Chance(90) ? [new() { TopicId = topic, Partitions = [acknowledged] }] : [],
        };
    });

    /// <summary>Names only partitions that every topic has. For another, Kafka retries for many seconds and then fails.</summary>
    public static readonly RequestKind DescribeOffsets = RequestKind.Read(draw => new DescribeShareGroupOffsetsRequest
    {
        Groups = draw.Some(
            () => GroupRequests.Any(draw),
            group => new DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup
            {
                GroupId = group,
                Topics = draw.Chance(30)
                    ? null
                    : draw.Topics(name => new DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestTopic
                    {
                        TopicName = name,
                        Partitions = draw.Some(() => 0),
                    }),
            }
        ),
    });

    /// <summary>Gives the group the partitions that every sequence has.</summary>
    public static readonly RequestKind Begin = RequestKind.Change(draw => new AlterShareGroupOffsetsRequest
    {
        GroupId = GroupRequests.Own(draw),
        Topics =
        [
            new() { TopicName = draw.Name("t0"), Partitions = [new() { PartitionIndex = 0 }, new() { PartitionIndex = 1 }] },
            new() { TopicName = draw.Name("t1"), Partitions = [new() { PartitionIndex = 0 }] },
        ],
    });

    public static readonly RequestKind AlterOffsets = RequestKind.Change(draw => new AlterShareGroupOffsetsRequest
    {
        GroupId = GroupRequests.Any(draw),
        Topics =
        [
            .. draw.Some(draw.Topic)
                .DefaultIfEmpty(draw.Topic())
                .Select(name => new AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic
                {
                    TopicName = name,
                    Partitions =
                    [
                        new(),
                        .. draw.Partitions(index => new AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition
                            {
                                PartitionIndex = index,
                            })
                            .Where(one => one.PartitionIndex > 0),
                    ],
                }),
        ],
    });

    public static readonly RequestKind DeleteOffsets = RequestKind.Change(draw => new DeleteShareGroupOffsetsRequest
    {
        GroupId = GroupRequests.Any(draw),
        Topics = draw.Topics(name => new DeleteShareGroupOffsetsRequest.DeleteShareGroupOffsetsRequestTopic { TopicName = name }),
    });

    public static bool Rejects(IKafkaBody request) =>
        request
            is ShareFetchRequest { Topics: [{ Partitions: [{ AcknowledgementBatches: [{ AcknowledgeTypes: [Reject] }] }] }] }
                or ShareAcknowledgeRequest { Topics: [{ Partitions: [{ AcknowledgementBatches: [{ AcknowledgeTypes: [Reject] }] }] }] };

    // One partition, because Kafka answers with whichever of several is ready first.
    private static (Guid Topic, int Partition) Partition(Draw draw) => (draw.IdOf(draw.Name(draw.IsLast ? draw.Of("t0", "t2") : "t0")), 0);

    private static int Epoch(Draw draw)
    {
        int epoch = draw.Known.ShareEpochs.GetValueOrDefault(Member);
        // Kafka releases the records of a closed session some time after its response.
        return draw.IsLast ? draw.Of(epoch, 0, -1) : draw.Mostly(epoch, epoch + 1);
    }

    // Accepts, releases or rejects what was last acquired.
    private static (long First, long Last, sbyte Type) Acknowledgement(Draw draw, Guid topic, int partition)
    {
        (long first, long last) = draw.Known.Acquired.GetValueOrDefault((topic, partition));
        return (first, last, draw.Mostly(draw.Of<sbyte>(1, draw.Known.DeliveriesMax < 3 ? Release : (sbyte)1, Reject), (sbyte)9));
    }
}
