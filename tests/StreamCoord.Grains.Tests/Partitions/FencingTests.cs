using System.Text;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Partitions;

/// <summary>A fenced topic accepts records from the lock holder, and rejects an earlier holder once a later one has written.</summary>
public sealed class FencingTests : IAsyncLifetime
{
    private const string Topic = "fenced";
    private const string Path = "/locks/report";
    private const int Holders = 40;

    /// <summary>One record without a token.</summary>
    private static readonly byte[]?[] Plain = [null];

    private PartitionSilo _silo = null!;

    public async ValueTask InitializeAsync()
    {
        _silo = await PartitionSilo.StartAsync();
        await _silo.CreateAsync(Topic, (TopicConfigs.FencePath, Path));
        await RequestAsync(new CreateOperation("/locks", null, AclEntry.Open));
        await RequestAsync(new CreateOperation(Path, null, AclEntry.Open));
    }

    public ValueTask DisposeAsync() => _silo.DisposeAsync();

    [Fact]
    public async Task OnlyTheFirstInTheLine_Writes()
    {
        AppendReply nobody = await AppendAsync("a", Zxid.FirstOf(new LeaderEpoch(1)));
        Assert.Equal(ErrorCode.PolicyViolation, nobody.Error);
        Assert.Contains("the lock is not held", nobody.Message, StringComparison.Ordinal);

        (string first, Zxid firstToken) = await EnterAsync("host 1");
        (_, Zxid secondToken) = await EnterAsync("host 2");
        Assert.Equal(ErrorCode.None, (await AppendAsync("b", firstToken)).Error);
        AppendReply early = await AppendAsync("c", secondToken);
        Assert.Equal(ErrorCode.PolicyViolation, early.Error);
        Assert.Contains($"'host 1' holds it with the token {firstToken}", early.Message, StringComparison.Ordinal);

        await RequestAsync(new DeleteOperation(first));
        Assert.Equal(ErrorCode.PolicyViolation, (await AppendAsync("d", firstToken)).Error);
        Assert.Equal(ErrorCode.None, (await AppendAsync("e", secondToken)).Error);
        Assert.Equal(["b", "e"], await _silo.ReadAsync(Topic));
    }

    [Fact]
    public async Task ProducerWithoutAHeader_IsKnownByItsClientId()
    {
        await EnterAsync("host 1");
        Assert.Equal(ErrorCode.None, (await AppendAsync(clientId: "host 1", "a", Plain)).Error);
        Assert.Equal(ErrorCode.PolicyViolation, (await AppendAsync(clientId: "host 2", "b", Plain)).Error);
        Assert.Equal(ErrorCode.PolicyViolation, (await AppendAsync(clientId: null, "c", Plain)).Error);
    }

    [Fact]
    public async Task RecordsThatAreSentTogether_HaveOneToken()
    {
        (_, Zxid token) = await EnterAsync("host 1");
        Assert.Equal(ErrorCode.None, (await AppendAsync(clientId: null, "a", FenceHeader.Write(token), FenceHeader.Write(token))).Error);
        Assert.Equal(ErrorCode.None, (await AppendAsync(clientId: null, "b", Encoding.ASCII.GetBytes($"{token.Value}"))).Error);
        Assert.Equal(ErrorCode.PolicyViolation, (await AppendAsync(clientId: "host 1", "c", FenceHeader.Write(token), null)).Error);
        Assert.Equal(ErrorCode.PolicyViolation, (await AppendAsync(clientId: "host 1", "d", "mine"u8.ToArray())).Error);
    }

    [Fact]
    public async Task AnotherLock_IsAskedFor_AsSoonAsTheTopicSaysSo()
    {
        await EnterAsync("host 1");
        TopicReply reply = await _silo
            .Grains.GetGrain<ITopicGrain>(Topic)
            .AlterConfigs([new ConfigChange(TopicConfigs.FencePath, null)], validateOnly: false);
        Assert.True(reply.Error == ErrorCode.None, reply.Message);

        await Poll.UntilAsync(async () => (await AppendAsync(clientId: null, "a", Plain)).Error == ErrorCode.None);
    }

    /// <summary>Every holder keeps sending after it loses the lock, as a paused client would.</summary>
    [Fact]
    public async Task NothingOfAnEarlierHolder_FollowsALaterOne()
    {
        var random = new Random(TestSeed.Next());
        List<Task> stale = [];
        for (int holder = 0; holder < Holders; holder++)
        {
            (string path, Zxid token) = await EnterAsync($"host {holder}");
            int appends = random.Next(1, 8);
            Task<AppendReply>[] sent = [.. Enumerable.Range(0, appends).Select(_ => AppendAsync($"{holder}", token))];
            if (random.Next(2) == 0)
            {
                await Task.WhenAll(sent);
            }
            stale.AddRange(sent);
            await RequestAsync(new DeleteOperation(path));
            stale.AddRange(Enumerable.Range(0, appends).Select(_ => AppendAsync($"{holder}", token)));
        }
        await Task.WhenAll(stale);

        int[] written = [.. (await _silo.ReadAsync(Topic)).Select(int.Parse)];
        Assert.Equal(written.Order(), written);
        Assert.True(written.Distinct().Count() > Holders / 4);
    }

    private Task<AppendReply> AppendAsync(string value, Zxid token) => AppendAsync(clientId: null, value, FenceHeader.Write(token));

    private Task<AppendReply> AppendAsync(string? clientId, string value, params byte[]?[] tokens)
    {
        using var builder = new RecordBatchBuilder();
        foreach (byte[]? token in tokens)
        {
            builder.Append(
                1_700_000_000_000,
                NullableBytes.Null,
                Encoding.UTF8.GetBytes(value),
                token is null ? [] : [new RecordHeader(FenceHeader.Name, token)]
            );
        }
        return _silo.Partition(Topic).Append(new AppendRequest(builder.Build(), RequiredAcks.All) { ClientId = clientId });
    }

    private async Task<(string Path, Zxid Czxid)> EnterAsync(string identifier)
    {
        ZNodeReply reply = await RequestAsync(
            new CreateOperation(
                $"{Path}/{Guid.NewGuid():N}__lock__",
                Encoding.UTF8.GetBytes(identifier),
                AclEntry.Open,
                CreateMode.PersistentSequential
            )
        );
        return (reply.Path!, reply.Stat!.Value.Czxid);
    }

    private async Task<ZNodeReply> RequestAsync(ZNodeOperation operation)
    {
        ZNodeReply reply = await _silo.Tree.RequestAsync(ZNodeCaller.Anonymous, operation);
        Assert.True(reply.IsOk, reply.Message);
        return reply;
    }
}
