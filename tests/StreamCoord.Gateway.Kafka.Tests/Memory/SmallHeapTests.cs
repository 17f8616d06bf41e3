using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Gateway.ZooKeeper.Tests.Client;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Kafka.Tests.Memory;

/// <summary>Many concurrent large requests to a silo with a 256 MB heap must not affect a small client.</summary>
[RunsIn(TestTier.Soak)]
public sealed class SmallHeapTests(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly SiloPlace SmallHeap = new("127.0.0.1", ["env", "DOTNET_GCHeapHardLimit=0x10000000"]);

    private readonly TemporaryDirectory _directory = new();
    private SiloProcess _silo = null!;
    private SteadyClient _steady = null!;

    public async ValueTask InitializeAsync()
    {
        _silo = SiloProcess.Launch(SmallHeap, _directory.Path, "--StreamCoord:Memory:PatienceMs=3000");
        await _silo.AwaitServingAsync(_directory.Path);
        _steady = await SteadyClient.StartAsync(_silo);
        await _steady.DoAsync(20);
    }

    public async ValueTask DisposeAsync()
    {
        output.WriteLine(
            $"{_steady.Rounds} rounds, the longest {_steady.LongestRound.TotalMilliseconds:N0} ms; "
                + $"the silo has {await _silo.ResidentKilobytesAsync() / 1024} MB."
        );
        output.WriteLine(_silo.Output);
        await _steady.DisposeAsync();
        await _silo.DisposeAsync();
        _directory.Dispose();
    }

    /// <summary>400 uploads stall after 1 MB without a newline. All are rejected except the few that fit in memory.</summary>
    [Fact]
    public async Task UploadsThatStall_AreRefused_AndLeaveOthersAlone()
    {
        const int UploadCount = 400;
        byte[] head = Encoding.ASCII.GetBytes(
            "PUT /v1/topics/uploads/records:import HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10000000\r\n\r\n"
        );
        byte[] line = new byte[1_000_000];
        line.AsSpan().Fill((byte)'x');
        List<TcpClient> uploads = [];
        List<Task<string>> answers = [];
        for (int i = 0; i < UploadCount; i++)
        {
            var upload = new TcpClient();
            await upload.ConnectAsync(IPAddress.Loopback, _silo.Http.BaseAddress!.Port, TestContext.Current.CancellationToken);
            uploads.Add(upload);
            answers.Add(SendAsync(upload.GetStream()));
        }
        await _steady.DoAsync(100);

        int answered = 0;
        await foreach (Task<string> answer in Task.WhenEach(answers))
        {
            Assert.Matches("^HTTP/1.1 (503|408) ", await answer);
            if (++answered == UploadCount - 20)
            {
                break;
            }
        }
        uploads.ForEach(upload => upload.Dispose());
        await _steady.DoAsync(20);

        async Task<string> SendAsync(NetworkStream stream)
        {
            await stream.WriteAsync(head);
            Task sending = stream.WriteAsync(line).AsTask();
            byte[] answer = new byte[100];
            string status = Encoding.ASCII.GetString(answer, 0, await stream.ReadAsync(answer));
            _ = sending.ContinueWith(sent => sent.Exception, TaskScheduler.Default);
            return status;
        }
    }

    /// <summary>20 consumers that ask for 50 MB each, and read it.</summary>
    [Fact]
    public async Task LargeFetches_GetSmallerAnswers_AndLeaveOthersAlone()
    {
        const int ConsumerCount = 20;
        const int AskedBytes = 50_000_000;
        await FillAsync("fetched", batchCount: 60);
        long readBytes = 0;

        await Task.WhenAll(Enumerable.Range(0, ConsumerCount).Select(_ => ConsumeAsync()));

        output.WriteLine($"{readBytes / 1_000_000} MB were read.");
        await _steady.DoAsync(20);

        async Task ConsumeAsync()
        {
            await using KafkaClient client = await KafkaClient.ConnectAsync(_silo.Kafka);
            for (long offset = 0; offset < 60; )
            {
                FetchResponse.PartitionData answer = await client.FetchAsync(Requests.Fetch("fetched", offset, maxBytes: AskedBytes));
                Assert.Equal(0, answer.ErrorCode);
                Assert.True(answer.Records!.Value.Length > 0);
                Interlocked.Add(ref readBytes, answer.Records.Value.Length);
                offset = EndOf(answer.Records.Value.Span).Value;
            }
        }
    }

    /// <summary>100 record streams are left unread. One is read later and must be complete.</summary>
    [Fact]
    public async Task UnreadStreams_HoldLittle_AndContinue()
    {
        const int RecordCount = 300;
        await FillAsync("streamed", batchCount: 30, recordsPerBatch: 10);
        byte[] request = Encoding.ASCII.GetBytes(
            "GET /v1/topics/streamed/records:stream?from=earliest HTTP/1.1\r\nHost: localhost\r\n\r\n"
        );
        List<TcpClient> streams = [];
        for (int i = 0; i < 100; i++)
        {
            var stream = new TcpClient { ReceiveBufferSize = 64 * 1024 };
            await stream.ConnectAsync(IPAddress.Loopback, _silo.Http.BaseAddress!.Port, TestContext.Current.CancellationToken);
            await stream.GetStream().WriteAsync(request, TestContext.Current.CancellationToken);
            streams.Add(stream);
        }
        await _steady.DoAsync(100);

        using var reader = new StreamReader(streams[^1].GetStream());
        List<string> ids = [];
        string id = "";
        while (ids.Count < RecordCount && await reader.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
        {
            if (line.StartsWith("id: ", StringComparison.Ordinal))
            {
                id = line;
            }
            else if (line.StartsWith("data: ", StringComparison.Ordinal))
            {
                ids.Add(id);
            }
        }
        Assert.Equal(Enumerable.Range(1, RecordCount).Select(offset => $"id: 0={offset}"), ids);
        streams.ForEach(stream => stream.Dispose());
    }

    /// <summary>Ten concurrent producers send 60 KB batches that decompress to 60 MB.</summary>
    [Fact]
    public async Task BatchesThatUnpackToMuch_AreCheckedInPieces()
    {
        byte[][] batches = [Unpacking(CompressionCodec.Gzip), Unpacking(CompressionCodec.Zstd)];

        await FillAsync("unpacked", batchCount: 1);
        await Task.WhenAll(
            Enumerable
                .Range(0, 10)
                .Select(async producer =>
                {
                    byte[] batch = batches[producer % 2];
                    await using KafkaClient client = await KafkaClient.ConnectAsync(_silo.Kafka);
                    for (int i = 0; i < 5; i++)
                    {
                        Assert.Equal(0, (await client.ProduceAsync(Requests.Produce("unpacked", batch))).ErrorCode);
                    }
                })
        );
        await _steady.DoAsync(20);
    }

    /// <summary>Many HTTP and Kafka clients read a 30 MB record concurrently. They are served as memory becomes available.</summary>
    [Fact]
    public async Task LargeRecords_AreReadWhenThereIsMemory()
    {
        const int ValueBytes = 30_000_000;
        string clusters = await _silo.Http.GetStringAsync("/v3/clusters", TestContext.Current.CancellationToken);
        string cluster = JsonElement.Parse(clusters).GetProperty("data")[0].GetProperty("cluster_id").GetString()!;
        using var topic = new StringContent(
            """{"topic_name":"large","configs":[{"name":"max.message.bytes","value":"40000000"}]}""",
            Encoding.UTF8,
            "application/json"
        );
        (
            await _silo.Http.PostAsync($"/v3/clusters/{cluster}/topics", topic, TestContext.Current.CancellationToken)
        ).EnsureSuccessStatusCode();
        await using (KafkaClient producer = await KafkaClient.ConnectAsync(_silo.Kafka))
        {
            Assert.Equal(
                0,
                (await producer.ProduceAsync(Requests.Produce("large", Requests.Batch(new string('v', ValueBytes))))).ErrorCode
            );
        }

        await Task.WhenAll([StreamAsync(), .. Enumerable.Range(0, 5).SelectMany(_ => new[] { PageAsync(), FetchAsync() })]);
        await _steady.DoAsync(20);

        async Task StreamAsync()
        {
            await using Stream events = await _silo.Http.GetStreamAsync("/v1/topics/large/records:stream?from=earliest");
            byte[] buffer = new byte[64 * 1024];
            for (long total = 0; total < ValueBytes; )
            {
                int count = await events.ReadAsync(buffer);
                Assert.NotEqual(0, count);
                total += count;
            }
        }

        async Task PageAsync()
        {
            using HttpResponseMessage answer = await _silo.Http.GetAsync(
                "/v1/topics/large/partitions/0/records",
                HttpCompletionOption.ResponseHeadersRead
            );
            if (answer.StatusCode == HttpStatusCode.ServiceUnavailable && answer.Headers.RetryAfter is not null)
            {
                await PageAsync();
                return;
            }
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            await using Stream body = await answer.Content.ReadAsStreamAsync();
            Assert.InRange(await CountAsync(body), ValueBytes, ValueBytes + 1_000);
        }

        async Task FetchAsync()
        {
            await using KafkaClient client = await KafkaClient.ConnectAsync(_silo.Kafka);
            FetchResponse.PartitionData answer;
            do
            {
                answer = await client.FetchAsync(Requests.Fetch("large", 0, maxWaitMs: 500));
                Assert.Equal(0, answer.ErrorCode);
            } while (answer.Records!.Value.Length == 0);
            Assert.InRange(answer.Records.Value.Length, ValueBytes, ValueBytes + 1_000);
        }
    }

    /// <summary>50 sessions that list 50,000 children at the same moment.</summary>
    [Fact]
    public async Task LongListsOfChildren_LeaveOthersAlone()
    {
        const int ChildCount = 50_000;
        using var parent = new StringContent("");
        (await _silo.Http.PostAsync("/v1/znodes/many", parent, TestContext.Current.CancellationToken)).EnsureSuccessStatusCode();
        foreach (int[] part in Enumerable.Range(0, ChildCount).Chunk(1_000))
        {
            string creates = string.Join(',', part.Select(child => $$"""{"op":"create","path":"/many/child-{{child}}"}"""));
            using var multi = new StringContent($$"""{"ops":[{{creates}}]}""", Encoding.UTF8, "application/json");
            (await _silo.Http.PostAsync("/v1/znodes:multi", multi, TestContext.Current.CancellationToken)).EnsureSuccessStatusCode();
        }

        await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(async _ =>
                {
                    await using ZooKeeperClient client = await ZooKeeperClient.DialAsync(_silo.ZooKeeper);
                    await client.ConnectAsync(10_000);
                    Assert.Equal(ZNodeError.Ok, (await client.AskAsync(OpCode.GetChildren, new GetChildrenRequest("/many", false))).Error);
                })
        );
        await _steady.DoAsync(20);
    }

    private static byte[] Unpacking(CompressionCodec codec)
    {
        using var builder = new RecordBatchBuilder { Codec = codec };
        byte[] value = new byte[1_000_000];
        for (int i = 0; i < 60; i++)
        {
            builder.Append(1_700_000_000_000, NullableBytes.Null, value);
        }
        using RecordData built = builder.Build();
        Assert.InRange(built.Bytes.Length, 1, 100_000);
        return built.Bytes.ToArray();
    }

    private static async Task<long> CountAsync(Stream body)
    {
        byte[] buffer = new byte[64 * 1024];
        long total = 0;
        for (int count = await body.ReadAsync(buffer); count > 0; count = await body.ReadAsync(buffer))
        {
            total += count;
        }
        return total;
    }

    private static Offset EndOf(ReadOnlySpan<byte> records)
    {
        var batches = new BatchSequence(records);
        Offset end = Offset.None;
        while (batches.MoveNext(out BatchHeader header, out _))
        {
            end = header.NextOffset;
        }
        return end;
    }

    /// <summary>Writes batches of 1 MB.</summary>
    private async Task FillAsync(string topic, int batchCount, int recordsPerBatch = 1)
    {
        await using KafkaClient client = await KafkaClient.ConnectAsync(_silo.Kafka);
        await client.CreateTopicAsync(topic);
        byte[] batch = Requests.Batch([.. Enumerable.Repeat(new string('v', 1_000_000 / recordsPerBatch), recordsPerBatch)]);
        for (int i = 0; i < batchCount; i++)
        {
            Assert.Equal(0, (await client.ProduceAsync(Requests.Produce(topic, batch))).ErrorCode);
        }
    }
}
