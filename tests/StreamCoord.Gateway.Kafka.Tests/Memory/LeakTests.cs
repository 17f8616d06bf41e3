using System.Net.Sockets;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Gateway.ZooKeeper.Tests.Client;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Kafka.Tests.Memory;

/// <summary>A client leaks one kind of thing on a silo with a heap of 256 MiB and 1,024 descriptors, while another client works.</summary>
[RunsIn(TestTier.Soak)]
public sealed class LeakTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Window = 100;

    private static readonly SiloPlace Small = new("127.0.0.1", ["prlimit", "--nofile=1024", "env", "DOTNET_GCHeapHardLimit=0x10000000"]);

    private readonly TemporaryDirectory _directory = new();
    private readonly List<IAsyncDisposable> _open = [];
    private SiloProcess _silo = null!;
    private SteadyClient _steady = null!;

    public async ValueTask InitializeAsync()
    {
        _silo = SiloProcess.Launch(
            Small,
            _directory.Path,
            "--StreamCoord:ZooKeeper:SessionTimeoutMsMax=600000",
            "--StreamCoord:Groups:ConsumerSessionTimeoutMsMax=600000",
            "--StreamCoord:Groups:ConsumerSessionTimeoutMs=600000"
        );
        await _silo.AwaitServingAsync(_directory.Path);
        _open.Add(_steady = await SteadyClient.StartAsync(_silo));
        await _steady.DoAsync(1);
    }

    public async ValueTask DisposeAsync()
    {
        output.WriteLine(_silo.Output);
        await Task.WhenAll(_open.Select(each => each.DisposeAsync().AsTask()));
        await _silo.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task Connections_AreRefused_AndGivenBack()
    {
        string siloPort = _silo.Output.Split("silos on ")[1].Split(',')[0];
        foreach (string port in (string[])[_silo.Kafka, _silo.ZooKeeper, _silo.Gateway, siloPort])
        {
            for (int i = 0; i < 1_100; i++)
            {
                Assert.True(
                    await Record.ExceptionAsync(async () => _open.Add(await KafkaClient.ConnectAsync(port)))
                        is null
                            or SocketException
                            or IOException
                );
            }
        }
        await AssertRefusedAsync("connections");

        await Task.WhenAll(_open.Skip(1).Select(each => each.DisposeAsync().AsTask()));
        await Poll.UntilAsync(async () => await ReadProblemsAsync() == "");
    }

    [Fact]
    public async Task ProducerIds_AreRefused_AndNoneIsForgotten()
    {
        await using KafkaClient client = await KafkaClient.ConnectAsync(_silo.Kafka, "other");
        await client.CreateTopicAsync("leak");

        await LeakAsync<ProduceRequest, ProduceResponse>("producer ids", 9, Batch, response =>
            response.Responses[0].PartitionResponses[0].ErrorCode
        );

        Assert.Equal(0, (await client.ProduceAsync(Batch(0))).BaseOffset);
        Assert.Equal(0, (await client.ProduceAsync(Batch(int.MaxValue))).ErrorCode);

        static ProduceRequest Batch(int id)
        {
            using var batch = new RecordBatchBuilder
            {
                ProducerId = id,
                ProducerEpoch = 0,
                BaseSequence = 0,
            };
            batch.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), NullableBytes.Null, new byte[1]);
            using RecordData built = batch.Build();
            return Requests.Produce("leak", built.Bytes.ToArray());
        }
    }

    [Fact]
    public Task TransactionalIds_AreRefused() =>
        LeakAsync<InitProducerIdRequest, InitProducerIdResponse>(
            "transactional ids",
            4,
            id => new() { TransactionalId = $"leak-{id}", TransactionTimeoutMs = 60_000 },
            response => response.ErrorCode
        );

    [Fact]
    public Task Groups_AreRefused() =>
        LeakAsync<OffsetCommitRequest, OffsetCommitResponse>(
            "groups",
            7,
            id => new() { GroupId = $"leak-{id}", Topics = [new() { Name = "steady", Partitions = [new()] }] },
            response => response.Topics[0].Partitions[0].ErrorCode
        );

    [Fact]
    public async Task Members_AreRefused_ButThoseThatHaveJoinedCanJoinAgain()
    {
        await LeakAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>("group members", 1, Join, response =>
            response.ErrorCode
        );

        await using KafkaClient client = await KafkaClient.ConnectAsync(_silo.Kafka, "leaker");
        Assert.Equal(0, (await client.AskAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(Join(0), 1)).ErrorCode);

        static ConsumerGroupHeartbeatRequest Join(int id) =>
            new()
            {
                GroupId = $"leak-{id % 200}",
                MemberId = $"{id}",
                RebalanceTimeoutMs = 600_000,
                SubscribedTopicNames = ["steady"],
                TopicPartitions = [],
            };
    }

    [Fact]
    public Task Partitions_AreRefused() =>
        LeakAsync<CreateTopicsRequest, CreateTopicsResponse>(
            "partitions",
            5,
            id =>
                new()
                {
                    Topics =
                    [
                        new()
                        {
                            Name = $"leak-{id}",
                            NumPartitions = 10,
                            ReplicationFactor = 1,
                        },
                    ],
                    TimeoutMs = 60_000,
                },
            response => response.Topics[0].ErrorCode
        );

    [Fact]
    public Task Sessions_AreRefused() => LeakAsync("sessions", async _ =>
        {
            int refused = 0;
            await Parallel.ForAsync(0, Window, new ParallelOptions { MaxDegreeOfParallelism = 20 }, async (_, stop) =>
            {
                using HttpResponseMessage opened = await _silo.Http.PostAsJsonAsync("/v1/sessions", new { timeout_ms = 600_000 }, stop);
                Interlocked.Add(ref refused, opened.IsSuccessStatusCode ? 0 : 1);
            });
            return refused;
        });

    [Fact]
    public async Task Watches_AreRefused_ButNotThoseOfAnotherSession()
    {
        await using ZooKeeperClient client = await ZooKeeperClient.DialAsync(_silo.ZooKeeper),
            other = await ZooKeeperClient.DialAsync(_silo.ZooKeeper);
        await Task.WhenAll(client.ConnectAsync(600_000), other.ConnectAsync(600_000));

        await LeakAsync("watched paths", first =>
            PipelineAsync(
                first,
                id => client.SendAsync(OpCode.Exists, new ExistsRequest($"/leak-{id}", true)),
                async _ => (await client.ReceiveAsync()).Error == ZNodeError.QuotaExceeded
            )
        );

        Assert.Equal(ZNodeError.NoNode, (await other.AskAsync(OpCode.Exists, new ExistsRequest("/other", true))).Error);
    }

    [Fact]
    public async Task WatchesOfManySessions_OnTheSamePaths_AreRefused()
    {
        const int Paths = 12_000;
        for (int sessions = 0, refused = 0; refused == 0; sessions++)
        {
            Assert.InRange(sessions, 0, 100);
            ZooKeeperClient client = await ZooKeeperClient.DialAsync(_silo.ZooKeeper);
            _open.Add(client);
            await client.ConnectAsync(600_000);
            for (int first = 0; first < Paths; first += Window)
            {
                refused += await PipelineAsync(
                    first,
                    id => client.SendAsync(OpCode.Exists, new ExistsRequest($"/leak-{id}", true)),
                    async _ => (await client.ReceiveAsync()).Error == ZNodeError.QuotaExceeded
                );
            }
        }
        await AssertRefusedAsync("watches");

        var last = (ZooKeeperClient)_open[^1];
        var earlier = (ZooKeeperClient)_open[1];
        for (int id = 0; id < Paths; id++)
        {
            await earlier.AskAsync(OpCode.RemoveWatches, new RemoveWatchesRequest($"/leak-{id}", 3));
        }
        Assert.Equal(ZNodeError.NoNode, (await last.AskAsync(OpCode.Exists, new ExistsRequest("/more", true))).Error);

        await Task.WhenAll(_open.Skip(1).Select(each => each.DisposeAsync().AsTask()));
        await Poll.UntilAsync(async () => await ReadProblemsAsync() == "");
    }

    [Fact]
    public async Task NamesThatDoNotExist_AreNotKept()
    {
        await using KafkaClient kafka = await KafkaClient.ConnectAsync(_silo.Kafka, "asker");
        await using ZooKeeperClient tree = await ZooKeeperClient.DialAsync(_silo.ZooKeeper);
        await tree.ConnectAsync(600_000);

        for (int first = 0; first < 120_000; first += Window)
        {
            string[] names = [.. Enumerable.Range(first, Window).Select(id => $"none-{id}")];
            await kafka.AskAsync<DescribeGroupsRequest, DescribeGroupsResponse>(new() { Groups = [.. names] }, 5);
            await kafka.AskAsync<ShareGroupDescribeRequest, ShareGroupDescribeResponse>(new() { GroupIds = [.. names] }, 1);
            await kafka.AskAsync<DescribeTransactionsRequest, DescribeTransactionsResponse>(new() { TransactionalIds = [.. names] }, 0);
            int failed = await PipelineAsync(
                first,
                id => tree.SendAsync(OpCode.GetData, new GetDataRequest($"/none-{id}", true)),
                async _ => (await tree.ReceiveAsync()).Error != ZNodeError.NoNode
            );
            Assert.Equal(0, failed);
        }

        await Parallel.ForAsync(0, 16, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (_, _) =>
        {
            await using KafkaClient member = await KafkaClient.ConnectAsync(_silo.Kafka);
            for (int i = 0; i < Window; i++)
            {
                Assert.Equal(0, (await member.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(new() { GroupId = "new" }, 2)).ErrorCode);
            }
        });
        await _steady.DoAsync(20);
        Assert.Equal("", await ReadProblemsAsync());
    }

    [Fact]
    public async Task QueueWorkers_AreRefused_ButThoseThatHaveJoinedCanJoinAgain()
    {
        await using KafkaClient client = await KafkaClient.ConnectAsync(_silo.Kafka, "leaker");
        for (int id = 0; await JoinAsync(id) == ErrorCode.None; id++)
        {
            Assert.InRange(id, 0, 500_000);
            Assert.Equal(ErrorCode.None, await JoinAsync(0));
        }

        Assert.Equal(ErrorCode.None, await JoinAsync(0));
        await AssertRefusedAsync("group members");

        async Task<ErrorCode> JoinAsync(int id)
        {
            ShareGroupHeartbeatRequest join = new()
            {
                GroupId = $"leak-{id % 500}",
                MemberId = $"{id}",
                SubscribedTopicNames = ["steady"],
            };
            return (ErrorCode)(await client.AskAsync<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(join, 1)).ErrorCode;
        }
    }

    private static async Task<int> PipelineAsync(int first, Func<int, Task<int>> send, Func<int, Task<bool>> isRefused)
    {
        List<int> sent = await AsyncEnumerable
            .Range(first, Window)
            .Select(async (int id, CancellationToken _) => await send(id))
            .ToListAsync();
        return await sent.ToAsyncEnumerable().CountAsync(async (request, _) => await isRefused(request));
    }

    private async Task LeakAsync<TRequest, TResponse>(
        string kind,
        short version,
        Func<int, TRequest> request,
        Func<TResponse, short> errorOf
    )
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse>
    {
        await using KafkaClient client = await KafkaClient.ConnectAsync(_silo.Kafka, "leaker");
        await LeakAsync(kind, first => PipelineAsync(
                first,
                id => client.SendAsync(request(id), version),
                async sent =>
                {
                    var error = (ErrorCode)errorOf(await client.ReceiveAsync<TResponse>(sent, version));
                    Assert.True(error is ErrorCode.None or ErrorCode.PolicyViolation, $"{error}");
                    return error != ErrorCode.None;
                }
            ));
    }

    // Goes on until as many were refused as accepted, because a refusal must not take memory either.
    private async Task LeakAsync(string kind, Func<int, Task<int>> leakWindow)
    {
        for ((int sent, int refused) = (0, 0); refused <= sent / 2; sent += Window)
        {
            Assert.InRange(sent, 0, 500_000);
            refused += await leakWindow(sent);
        }
        await AssertRefusedAsync(kind);
    }

    private async Task AssertRefusedAsync(string kind)
    {
        await _silo.WaitForOutputAsync($"Too many {kind}");
        Assert.Matches($@"{kind}\. About \d+ are from .*127\.0\.0\.1", await ReadProblemsAsync());
        await _steady.DoAsync(20);
        output.WriteLine($"The silo has {await _silo.ResidentKilobytesAsync() / 1024} MB.");
    }

    private Task<string> ReadProblemsAsync() =>
        _silo.Http.GetStringAsync("/health/problems?scope=silo", TestContext.Current.CancellationToken);
}
