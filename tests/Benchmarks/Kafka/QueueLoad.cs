using System.Diagnostics;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>
/// Lets 100 share consumers work off one partition of 1 KiB records, written in batches of 16. Each has its own connection, and
/// acknowledges with its next fetch. One thread drives them in turn.
/// </summary>
internal static class QueueLoad
{
    private const string Topic = "jobs";
    private const int Workers = 100;
    private const int Records = 600_000;
    private const int Rounds = 7;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        Guid topicId = Fill(silo.Kafka);
        Console.WriteLine($"1 per fetch, as the first load: {await MeasureAsync("first", 1, 60_000):N0} records/s");
        foreach ((int perFetch, int total) in new[] { (500, Records - 10_000), (16, Records - 10_000), (1, 60_000) })
        {
            List<double> rates = [];
            for (int round = 0; round < Rounds; round++)
            {
                rates.Add(await MeasureAsync($"{perFetch}-{round}", perFetch, total));
            }
            Console.WriteLine(
                $"{perFetch} per fetch: {rates.Order().ElementAt(Rounds / 2):N0} records/s ({rates.Min():N0} to {rates.Max():N0})"
            );
        }

        async Task<double> MeasureAsync(string group, int perFetch, int total)
        {
            (await silo.Http.PostAsJsonAsync($"/v1/queues/{group}/topics/{Topic}/reset?to=earliest", "")).EnsureSuccessStatusCode();
            return Measure([.. Enumerable.Range(0, Workers).Select(_ => new Worker(silo.Kafka, group, topicId, perFetch))], total);
        }
    }

    private static Guid Fill(string endpoint)
    {
        using var link = new KafkaLink(endpoint);
        link.EnsureReadyTopic(Topic);
        using var builder = new RecordBatchBuilder();
        while (builder.RecordCount < 16)
        {
            builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), NullableBytes.Null, new byte[1_024]);
        }
        byte[] frame = KafkaLink.Frame(
            new ProduceRequest
            {
                Acks = 1,
                TopicData = [new() { Name = Topic, PartitionData = [new() { Records = builder.Build().Bytes }] }],
            },
            ProduceFrame.Version
        );
        for (int sent = 0; sent < Records; sent += 16)
        {
            link.Send(frame);
            link.ReceiveAcknowledgement();
        }
        return link.Describe(Topic).TopicId;
    }

    private static double Measure(Worker[] workers, int total)
    {
        var watch = Stopwatch.StartNew();
        Array.ForEach(workers, worker => worker.Send());
        long confirmed = 0;
        for (int turn = 0; confirmed < total; turn++)
        {
            confirmed += workers[turn % Workers].Receive();
            workers[turn % Workers].Send();
        }
        double rate = confirmed / watch.Elapsed.TotalSeconds;
        Array.ForEach(workers, worker => worker.Dispose());
        return rate;
    }

    private sealed class Worker(string endpoint, string group, Guid topicId, int perFetch) : IDisposable
    {
        private const short Version = 2;

        private readonly KafkaLink _link = new(endpoint);
        private readonly string _memberId = $"{Guid.NewGuid()}";
        private ShareFetchRequest.AcknowledgementBatch[] _held = [];
        private int _epoch;

        public void Send() =>
            _link.Send(
                KafkaLink.Frame(
                    new ShareFetchRequest
                    {
                        GroupId = group,
                        MemberId = _memberId,
                        ShareSessionEpoch = _epoch++,
                        MaxRecords = perFetch,
                        BatchSize = perFetch,
                        ShareAcquireMode = (sbyte)(perFetch == 1 ? 1 : 0),
                        Topics = [new() { TopicId = topicId, Partitions = [new() { AcknowledgementBatches = _held }] }],
                    },
                    Version
                )
            );

        /// <summary>Returns how many acknowledgements the response confirms.</summary>
        public long Receive()
        {
            ShareFetchResponse.PartitionData partition = _link.Receive<ShareFetchResponse>(Version).Responses[0].Partitions[0];
            KafkaRequests.Check("ShareFetch", partition.ErrorCode);
            KafkaRequests.Check("Acknowledging", partition.AcknowledgeErrorCode);
            long confirmed = _held.Sum(range => range.LastOffset - range.FirstOffset + 1);
            _held =
            [
                .. partition.AcquiredRecords.Select(range => new ShareFetchRequest.AcknowledgementBatch
                {
                    FirstOffset = range.FirstOffset,
                    LastOffset = range.LastOffset,
                    AcknowledgeTypes = [1],
                }),
            ];
            return confirmed;
        }

        public void Dispose() => _link.Dispose();
    }
}
