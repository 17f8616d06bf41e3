using System.Diagnostics;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>
/// Standard Kafka requests, in versions that Kafka 4 supports. An error response throws <see cref="InvalidOperationException"/>.
/// </summary>
internal static class KafkaRequests
{
    private const short FetchVersion = 4;
    private const int FetchBytes = 1024 * 1024;
    private const short TopicAlreadyExists = 36;

    public static void Check(string api, short errorCode)
    {
        if (errorCode != 0)
        {
            throw new InvalidOperationException($"{api} failed with Kafka error {errorCode}.");
        }
    }

    public static void ChooseMechanism(this KafkaLink link, string mechanism) =>
        Check("SaslHandshake", link.Ask<SaslHandshakeRequest, SaslHandshakeResponse>(new() { Mechanism = mechanism }, 1).ErrorCode);

    /// <summary>Sends a SASL token. The response is valid until the link's next request.</summary>
    public static ReadOnlyMemory<byte> Authenticate(this KafkaLink link, byte[] token)
    {
        SaslAuthenticateResponse response = link.Ask<SaslAuthenticateRequest, SaslAuthenticateResponse>(new() { AuthBytes = token }, 1);
        Check("SaslAuthenticate", response.ErrorCode);
        return response.AuthBytes;
    }

    /// <summary>Creates a topic, unless it exists.</summary>
    public static void EnsureTopic(
        this KafkaLink link,
        string name,
        int partitions = 1,
        short replicas = 1,
        params (string Name, string Value)[] configs
    )
    {
        var request = new CreateTopicsRequest
        {
            TimeoutMs = 120_000,
            Topics =
            [
                new()
                {
                    Name = name,
                    NumPartitions = partitions,
                    ReplicationFactor = replicas,
                    Configs =
                    [
                        .. configs.Select(config => new CreateTopicsRequest.CreatableTopicConfig
                        {
                            Name = config.Name,
                            Value = config.Value,
                        }),
                    ],
                },
            ],
        };
        short errorCode = link.Ask<CreateTopicsRequest, CreateTopicsResponse>(request, 4).Topics[0].ErrorCode;
        if (errorCode != TopicAlreadyExists)
        {
            Check("CreateTopics", errorCode);
        }
    }

    /// <summary>Creates a topic of one partition and waits for its leader, which Kafka starts after it responds.</summary>
    public static void EnsureReadyTopic(this KafkaLink link, string name)
    {
        link.EnsureTopic(name);
        var limit = Limit.FromNow(TimeSpan.FromSeconds(10));
        for (int attempts = 0; link.ListEnd(name).ErrorCode != 0 && limit.AllowsMore(attempts); attempts++)
        {
            Thread.Sleep(10);
        }
    }

    public static MetadataResponse.MetadataResponseTopic Describe(this KafkaLink link, string topic) =>
        link.Ask<MetadataRequest, MetadataResponse>(new() { Topics = [new() { Name = topic }] }, 10).Topics[0];

    public static long EndOffset(this KafkaLink link, string topic)
    {
        ListOffsetsResponse.ListOffsetsPartitionResponse end = link.ListEnd(topic);
        Check("ListOffsets", end.ErrorCode);
        return end.Offset;
    }

    public static void Produce(this KafkaLink link, ProduceFrame frame)
    {
        link.Send(frame.Bytes);
        link.ReceiveAcknowledgement();
    }

    /// <summary>Keeps requests in flight until the limit is reached, then waits for the remaining responses.</summary>
    public static Latencies Produce(this KafkaLink link, ProduceFrame frame, int inFlight, Limit limit)
    {
        var sendTimes = new Queue<long>();
        var latencies = new Latencies();
        while (true)
        {
            while (sendTimes.Count < inFlight && limit.AllowsMore(latencies.Count + sendTimes.Count))
            {
                sendTimes.Enqueue(Stopwatch.GetTimestamp());
                link.Send(frame.Bytes);
            }
            if (!sendTimes.TryDequeue(out long sent))
            {
                return latencies;
            }
            link.ReceiveAcknowledgement();
            latencies.Add(Stopwatch.GetElapsedTime(sent));
        }
    }

    public static void ReceiveAcknowledgement(this KafkaLink link)
    {
        ProduceResponse response = link.Receive<ProduceResponse>(ProduceFrame.Version);
        foreach (ProduceResponse.PartitionProduceResponse partition in response.Responses[0].PartitionResponses)
        {
            Check("Produce", partition.ErrorCode);
        }
    }

    /// <summary>Requests up to 1 MiB of a partition.</summary>
    public static void SendFetch(this KafkaLink link, string topic, long offset, int partition = 0)
    {
        var request = new FetchRequest
        {
            ReplicaId = -1,
            MaxWaitMs = 10_000,
            MinBytes = 1,
            MaxBytes = FetchBytes,
            Topics =
            [
                new()
                {
                    Topic = topic,
                    Partitions =
                    [
                        new()
                        {
                            Partition = partition,
                            FetchOffset = offset,
                            PartitionMaxBytes = FetchBytes,
                        },
                    ],
                },
            ],
        };
        link.Send(KafkaLink.Frame(request, FetchVersion));
    }

    /// <summary>Returns the end and size of the complete batches. Kafka may add a partial batch, which does not count.</summary>
    public static (long NextOffset, int SizeBytes) ReceiveFetch(this KafkaLink link)
    {
        FetchResponse.PartitionData partition = link.Receive<FetchResponse>(FetchVersion).Responses[0].Partitions[0];
        Check("Fetch", partition.ErrorCode);
        var batches = new BatchSequence(partition.Records.GetValueOrDefault().Span);
        long next = 0;
        while (batches.MoveNext(out BatchHeader header, out _))
        {
            next = header.NextOffset.Value;
        }
        return next > 0 ? (next, batches.ConsumedBytes) : throw new InvalidOperationException("Fetch returned no records.");
    }

    private static ListOffsetsResponse.ListOffsetsPartitionResponse ListEnd(this KafkaLink link, string topic)
    {
        var request = new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = topic, Partitions = [new() { Timestamp = -1 }] }] };
        return link.Ask<ListOffsetsRequest, ListOffsetsResponse>(request, 2).Topics[0].Partitions[0];
    }
}
