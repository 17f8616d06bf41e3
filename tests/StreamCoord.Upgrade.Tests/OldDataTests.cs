using System.Text.Json.Nodes;
using Accounts;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Cli;
using StreamCoord.Cli.Tests;
using StreamCoord.EventSourcing;
using StreamCoord.Grains.Mirrors;
using StreamCoord.Groups;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Upgrade.Tests;

/// <summary>Opens the data directories and backups that releases have written with OldData/write.py.</summary>
public sealed class OldDataTests : IAsyncDisposable
{
    private const int CversionIndex = 5;

    private readonly SilentSource _source = new();
    private OldFiles? _files;
    private StreamCoordServer? _server;

    public static TheoryData<string, string> Sources { get; } =
    [
        .. from release in OldFiles.Releases
        from source in (string[])[OldFiles.Data, "backup.tar"]
        select new TheoryDataRow<string, string>(release, source),
        // Scheduled backups: one that refers to the tier, one that is also encrypted, and an incremental one.
        new TheoryDataRow<string, string>("165b232b", "backups"),
        new TheoryDataRow<string, string>("614b3174", "backups"),
        new TheoryDataRow<string, string>("5e345a00", "backups"),
    ];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private Written Written => _files!.Written;

    private IGrainFactory Grains => _server!.Services.GetRequiredService<IGrainFactory>();

    public async ValueTask DisposeAsync()
    {
        await (_server?.DisposeAsync() ?? default);
        _files?.Dispose();
        _source.Dispose();
    }

    [Theory, MemberData(nameof(Sources))]
    public async Task WhatAReleaseWrote_OpensWhole(string release, string source)
    {
        _files = await OldFiles.UnpackAsync(release, source);
        _server = await StartAsync(_files);

        await AssertTopicsAsync(Written.Topics);
        await AssertOffsetsAsync();
        await AssertZNodesAsync(isRestored: source != OldFiles.Data);
        await AssertProducerIdsAsync();
        Assert.Matches("(?i)orders.*User:alice.*read|User:alice.*read.*orders", await RunAsync("acls list"));
        Dictionary<string, Func<Task>> checks = new()
        {
            ["users"] = AssertUserAsync,
            ["schemas"] = AssertSchemasAsync,
            ["queues"] = AssertQueueAsync,
            ["mirrors"] = AssertMirrorAsync,
            ["keys"] = AssertKeyIndexAsync,
            ["tables"] = AssertTableAsync,
            ["journals"] = AssertJournalAsync,
            ["kept"] = AssertKeptTopicsAsync,
        };
        await Assert.AllAsync(Written.Features.Where(checks.ContainsKey), feature => checks[feature]());
        await RunAsync("topics verify orders prices payments late");
        await RunAsync("produce late", "new\n");
        Assert.Equal(Written.Topics["late"].Partitions[0].Select(record => record.Value!).Append("new"), await ConsumeAsync("late"));
    }

    // The clock continues from when the data was written, so that nothing in it ever expires.
    private Task<StreamCoordServer> StartAsync(OldFiles files)
    {
        var clock = new SettableClock(TimeProvider.System);
        clock.Set(DateTimeOffset.FromUnixTimeMilliseconds(files.Written.Time).AddMinutes(1) - clock.GetUtcNow());
        var options = new StreamCoordServerOptions
        {
            DataDirectory = files.DataDirectory,
            TimeProvider = clock,
            ConfigureServices = services =>
                new SiloBuilder(services.AddSingleton<RemoteClusters>(_source)).AddStreamCoordEventSourcing("accounts", journal =>
                    journal.AddEvent<Booked>().Topic = "sample-accounts"
                ),
        };
        foreach ((string key, string value) in files.Settings)
        {
            options.Settings[key] = value;
        }
        return StreamCoordServer.StartAsync(options, Stop);
    }

    private Task<ToolResult> TryAsync(string line, string input = "") =>
        Tool.RunAsync([.. line.Split(' '), "--url", $"{_server!.HttpAddress}"], input);

    private async Task<string> RunAsync(string line, string input = "") => (await TryAsync(line, input)).Done().Out;

    private async Task<string[]> ConsumeAsync(string topic) => (await TryAsync($"consume {topic} --from-beginning --exit")).Done().Lines;

    private async Task AssertTopicsAsync(Dictionary<string, Written.Topic> topics)
    {
        foreach ((string name, Written.Topic written) in topics)
        {
            TopicDescription? topic = (await Grains.GetGrain<ITopicGrain>(name).Describe()).Topic;
            Assert.Equal((name, written.Partitions.Length), (topic?.Name, topic?.Partitions.Count));
            Assert.All(written.Configs, config => Assert.Contains(config, topic!.Configs.ToArray()));
        }
        await KafkaReader.AssertRecordsAsync(_server!.BootstrapServers, topics);
    }

    private async Task AssertOffsetsAsync()
    {
        foreach (IGrouping<string, Written.GroupOffset> group in Written.Offsets.GroupBy(offset => offset.Group))
        {
            FetchOffsetsReply reply = await Poll.ForAsync(
                () => Grains.GetGrain<IConsumerGroupGrain>(group.Key).FetchOffsets(null),
                each => each.Error == ErrorCode.None
            );
            Assert.Equal(
                group,
                reply
                    .Offsets.Select(each => new Written.GroupOffset(
                        group.Key,
                        each.Partition.Topic,
                        each.Partition.Partition,
                        each.Offset.Value
                    ))
                    .OrderBy(each => each.Partition)
            );
        }
    }

    private async Task AssertProducerIdsAsync()
    {
        var tree = _server!.Services.GetRequiredService<ICoordination>();
        ZNodeReply issued = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation("/latest_producer_id_block"));
        ZNodeReply copy = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation("/streamcoord/producer_ids"));
        Assert.Equal((ZNodeError.Ok, ZNodeError.Ok), (issued.Error, copy.Error));
        Assert.Equal(issued.Data!.Value.Span, copy.Data!.Value.Span);
    }

    private async Task AssertZNodesAsync(bool isRestored)
    {
        var tree = _server!.Services.GetRequiredService<ICoordination>();
        foreach ((string path, Written.ZNode written) in Written.ZNodes)
        {
            ZNodeReply read = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
            Assert.True(read.IsOk, $"{path}: {read.Error}");
            Assert.Equal(written.Data, Convert.ToHexStringLower(read.Data!.Value.Span));
            ZNodeStat stat = read.Stat!.Value;
            // A restore skips the sequence numbers that the original cluster may have given out since.
            long cversion = isRestored && stat.ChildCount > 0 ? Math.Min(stat.Cversion, written.Stat[CversionIndex]) : stat.Cversion;
            long[] changes = [stat.Czxid.Value, stat.Mzxid.Value, stat.CtimeMs, stat.MtimeMs];
            Assert.Equal(written.Stat, changes.Concat([stat.Version, cversion, stat.Aversion, stat.ChildCount]));
            IReadOnlyList<AclEntry> acl = (await tree.RequestAsync(ZNodeCaller.Service, new GetAclOperation(path))).Acl!;
            Assert.Equal(written.Acl, acl.Select(entry => $"{entry.Scheme}:{entry.Id}:{(int)entry.Permissions}"));
        }
    }

    private async Task AssertUserAsync()
    {
        Assert.Contains("orders", await RunAsync("topics list --user alice:secret"), StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Refused, (await TryAsync("topics list --user alice:wrong")).Code);
    }

    private async Task AssertSchemasAsync()
    {
        using var http = new HttpClient { BaseAddress = _server!.HttpAddress };
        foreach ((int index, Written.Version written) in Written.Schemas!.Index())
        {
            var read = (await http.GetFromJsonAsync<Written.Version>($"/subjects/invoices-value/versions/{index + 1}", Stop))!;
            Assert.Equal(written.Id, read.Id);
            Assert.True(JsonNode.DeepEquals(JsonNode.Parse(written.Schema), JsonNode.Parse(read.Schema)), read.Schema);
        }
    }

    private async Task AssertQueueAsync()
    {
        Assert.EndsWith("ready", Assert.Single((await TryAsync("queues take mailers mails --count 10 --wait 20s")).Done().Lines));
        Assert.Equal(["mails:0:1"], JobsIn(await RunAsync("queues jobs mailers --state waiting")));
        Assert.Contains("bounced", await RunAsync("queues dead mailers"), StringComparison.Ordinal);

        static IEnumerable<string> JobsIn(string list) =>
            list.Split(' ', '\n').Where(word => word.StartsWith("mails:", StringComparison.Ordinal));
    }

    private async Task AssertMirrorAsync()
    {
        Assert.Matches("(?is)east.*paused", (await TryAsync("mirror status east")).Out);
        Assert.Equal("127.0.0.1:1", _source.Servers);
        Assert.Contains("east", (await TryAsync("produce copied", "mine\n")).Error, StringComparison.Ordinal);
    }

    private async Task AssertKeyIndexAsync()
    {
        Assert.Equal(
            ["0 100", "2 70"],
            (await TryAsync("get accounts ada --history")).Done().Lines.Select(line => line.Replace('\t', ' '))
        );
        Assert.Equal("5\n", await RunAsync("get accounts bob"));
        Assert.Equal(ExitCodes.Refused, (await TryAsync("get accounts eve")).Code);
        Assert.Equal(ExitCodes.Refused, (await TryAsync("produce accounts --key bob --if-absent", "0\n")).Code);
        await RunAsync("produce accounts --key ada --if-offset 2", "60\n");
    }

    private async Task AssertTableAsync()
    {
        // An archive of a release may lack the table's files. The table is then built again from the topic.
        ToolResult rows = await Poll.ForAsync(() => TryAsync("tables rows clicks"), result => result.Lines.Length > Written.Rows!.Length);
        Assert.Equal(Written.Rows!.Order(), rows.Done().Lines[1..].Select(line => line.TrimEnd().Split(' ')[^1]).Order());
        await RunAsync("tables verify");
    }

    // The sample has deposited 100 euros, and has withdrawn them in ten steps.
    private async Task AssertJournalAsync()
    {
        IAccountGrain account = Grains.GetGrain<IAccountGrain>("ada");
        Assert.Equal((false, true), (await account.TryBook(-1), await account.TryBook(1)));
        Assert.Matches(
            @"event\.version\W+(value\W+)?12\b",
            (await TryAsync("consume sample-accounts --offset -1 --exit -o json")).Done().Out
        );
    }

    private async Task AssertKeptTopicsAsync()
    {
        foreach (string name in Written.Kept?.Keys.ToArray() ?? [])
        {
            string line = Assert.Single((await TryAsync("undo")).Done().Lines, each => each.Contains(name, StringComparison.Ordinal));
            await RunAsync($"undo {line.Split(' ')[0]} --yes");
        }
        await AssertTopicsAsync(Written.Kept ?? []);
    }

    private sealed record SiloBuilder(IServiceCollection Services) : ISiloBuilder
    {
        public IConfiguration Configuration { get; } = new ConfigurationBuilder().Build();
    }
}
