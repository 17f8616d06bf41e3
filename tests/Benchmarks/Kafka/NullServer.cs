using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>
/// Answers the requests of <c>compare-kafka</c> without validating or storing records, and so shows the limit of the client and the
/// machine. A fetch returns copies of the topic's first batch. Each connection has a thread.
/// </summary>
internal sealed class NullServer(int port)
{
    private const short UnsupportedVersion = 35;
    private const int RequestBytesMax = 2 * 1024 * 1024;
    private const int FetchBytes = 1024 * 1024;

    // Versions without tagged fields.
    private static readonly (short Key, short VersionMax)[] Apis =
    [
        (ProduceRequest.ApiKey, 7),
        (FetchRequest.ApiKey, 4),
        (ListOffsetsRequest.ApiKey, 2),
        (MetadataRequest.ApiKey, 4),
        (ApiVersionsRequest.ApiKey, 0),
    ];

    private readonly ConcurrentDictionary<string, Topic> _topics = new();

    /// <summary>Serves until the process is killed.</summary>
    public void Run()
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        while (true)
        {
            Socket socket = listener.AcceptSocket();
            new Thread(() => Serve(socket)) { IsBackground = true }.Start();
        }
    }

    private void Serve(Socket socket)
    {
        using var stream = new NetworkStream(socket, ownsSocket: true);
        socket.NoDelay = true;
        byte[] request = new byte[RequestBytesMax];
        try
        {
            while (true)
            {
                stream.ReadExactly(request, 0, sizeof(int));
                int sizeBytes = BinaryPrimitives.ReadInt32BigEndian(request);
                stream.ReadExactly(request, 0, sizeBytes);
                using KafkaWriter response = Answer(new KafkaReader(request.AsMemory(0, sizeBytes)));
                BinaryPrimitives.WriteInt32BigEndian(request, (int)response.Length);
                socket.Send([new(request, 0, sizeof(int)), .. response.Parts.Select(ToSegment)]);
            }
        }
        catch (Exception end) when (end is IOException or SocketException)
        {
            // The client has left.
        }
    }

    private static ArraySegment<byte> ToSegment(ReadOnlyMemory<byte> part) =>
        MemoryMarshal.TryGetArray(part, out ArraySegment<byte> segment) ? segment : part.ToArray();

    private KafkaWriter Answer(KafkaReader reader)
    {
        (short key, short version, int correlationId) = (reader.ReadInt16(), reader.ReadInt16(), reader.ReadInt32());
        reader.ReadNullableString(flexible: false);
        IKafkaBody body =
            key == ProduceRequest.ApiKey ? Produce(ProduceRequest.Read(ref reader, version).TopicData[0])
            : key == FetchRequest.ApiKey ? Fetch(FetchRequest.Read(ref reader, version))
            : key == ListOffsetsRequest.ApiKey ? ListEnd(ListOffsetsRequest.Read(ref reader, version).Topics[0].Name)
            : key == MetadataRequest.ApiKey ? Describe(MetadataRequest.Read(ref reader, version))
            : key == CreateTopicsRequest.ApiKey ? new CreateTopicsResponse { Topics = [new()] }
            : new ApiVersionsResponse
            {
                ErrorCode = version == 0 ? (short)0 : UnsupportedVersion,
                ApiKeys = [.. Apis.Select(api => new ApiVersionsResponse.ApiVersion { ApiKey = api.Key, MaxVersion = api.VersionMax })],
            };
        var writer = new KafkaWriter();
        writer.WriteInt32(correlationId);
        body.Write(writer, body is ApiVersionsResponse ? (short)0 : version);
        return writer;
    }

    private MetadataResponse Describe(MetadataRequest request) =>
        new()
        {
            Brokers = [new() { Host = "127.0.0.1", Port = port }],
            Topics =
            [
                .. (request.Topics ?? []).Select(topic => new MetadataResponse.MetadataResponseTopic
                {
                    Name = topic.Name,
                    Partitions = [new() { ReplicaNodes = [0], IsrNodes = [0] }],
                }),
            ],
        };

    private ProduceResponse Produce(ProduceRequest.TopicProduceData data)
    {
        long baseOffset = Find(data.Name).Append(data.PartitionData[0].Records.GetValueOrDefault().Span);
        return new() { Responses = [new() { Name = data.Name, PartitionResponses = [new() { BaseOffset = baseOffset }] }] };
    }

    private FetchResponse Fetch(FetchRequest request)
    {
        string name = request.Topics[0].Topic;
        Topic topic = Find(name);
        Memory<byte> records = topic.Read(request.Topics[0].Partitions[0].FetchOffset, request.MaxWaitMs);
        FetchResponse.PartitionData data = new()
        {
            HighWatermark = topic.End,
            LastStableOffset = topic.End,
            Records = records,
        };
        return new() { Responses = [new() { Topic = name, Partitions = [data] }] };
    }

    private ListOffsetsResponse ListEnd(string name) =>
        new() { Topics = [new() { Name = name, Partitions = [new() { Offset = Find(name).End }] }] };

    private Topic Find(string name) => _topics.GetOrAdd(name, _ => new Topic());

    // Thread-safe, for one consumer at a time.
    private sealed class Topic
    {
        // Guards all fields. A monitor, because fetches wait on it.
        private readonly object _gate = new();
        private readonly byte[] _copies = new byte[FetchBytes];
        private int _batchBytes;
        private int _recordsPerBatch;
        private long _end;

        public long End => Volatile.Read(ref _end);

        public long Append(ReadOnlySpan<byte> batch)
        {
            int count = BatchHeader.TryRead(batch, out BatchHeader header) ? header.RecordCount : 0;
            lock (_gate)
            {
                if (_end == 0)
                {
                    (_batchBytes, _recordsPerBatch) = (batch.Length, count);
                    for (int at = 0; at + batch.Length <= FetchBytes; at += batch.Length)
                    {
                        batch.CopyTo(_copies.AsSpan(at));
                    }
                }
                _end += count;
                Monitor.PulseAll(_gate);
                return _end - count;
            }
        }

        public Memory<byte> Read(long offset, int waitMs)
        {
            lock (_gate)
            {
                if (offset >= _end)
                {
                    Monitor.Wait(_gate, waitMs);
                }
                int sizeBytes = 0;
                for (; offset < _end && sizeBytes + _batchBytes <= FetchBytes; offset += _recordsPerBatch, sizeBytes += _batchBytes)
                {
                    BatchPatch.SetBaseOffset(_copies.AsSpan(sizeBytes), new Offset(offset));
                }
                return _copies.AsMemory(0, sizeBytes);
            }
        }
    }
}
