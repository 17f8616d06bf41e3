using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records.Tests;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>Batches in the framings that a producer can choose, and a topic that compresses them again.</summary>
internal static class CompressionRequests
{
    private const int BytesMax = 1_000_000;

    public static readonly RequestKind Begin = RequestKind.Change(draw => new CreateTopicsRequest
    {
        Topics =
        [
            new()
            {
                Name = draw.Name(Draw.RecompressedTopic),
                NumPartitions = 1,
                ReplicationFactor = 1,
            },
        ],
    });

    public static readonly RequestKind Configure = RequestKind.Change(draw =>
    {
        (string name, string value) = draw.Chance(60)
            ? ("compression.type", draw.Of("producer", "uncompressed", "gzip", "snappy", "lz4", "zstd", "none"))
            : draw.Of(
                ("compression.gzip.level", draw.Of("-2", "-1", "0", "1", "9", "10")),
                ("compression.lz4.level", draw.Of("0", "1", "17", "18")),
                ("compression.zstd.level", draw.Of("-131073", "-131072", "0", "12", "23"))
            );
        return new IncrementalAlterConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = 2,
                    ResourceName = draw.Name(Draw.RecompressedTopic),
                    Configs = [new() { Name = name, Value = value }],
                },
            ],
        };
    });

    public static readonly RequestKind Produce = RequestKind
        .Change(draw =>
        {
            Framings.Framing framing = draw.Of([.. (draw.Chance(60) ? Framings.Readable : Framings.Unreadable).Values]);
            byte[] batch = framing.Apply(LogRequests.Records(draw, new()));
            return new ProduceRequest
            {
                Acks = -1,
                TimeoutMs = Draw.TimeoutMs,
                TopicData = [new() { Name = Topic(draw), PartitionData = [new() { Records = batch }] }],
            };
        })
        .From(7)
        .UpTo(12);

    /// <summary>Has no limit that a batch could reach, since the two compress to other sizes.</summary>
    public static readonly RequestKind Fetch = RequestKind
        .Read(draw =>
        {
            string topic = Topic(draw);
            FetchRequest.FetchPartition partition = new() { FetchOffset = draw.Offset(topic, 0), PartitionMaxBytes = BytesMax };
            return new FetchRequest { MaxBytes = BytesMax, Topics = [new() { Topic = topic, Partitions = [partition] }] };
        })
        .UpTo(12);

    private static string Topic(Draw draw) => draw.Name(draw.Of("t0", Draw.RecompressedTopic));
}
