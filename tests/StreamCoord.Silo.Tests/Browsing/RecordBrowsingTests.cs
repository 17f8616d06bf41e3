using System.Net;
using System.Net.Http.Headers;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Browsing;

public sealed class RecordBrowsingTests(BrowsedServer server) : IClassFixture<BrowsedServer>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Pages_AreMergedByTime_AndUnaffectedByNewRecords()
    {
        await server.CreateAsync("merged", 4);
        long[] times = [.. Enumerable.Range(1, 100).Select(i => (long)i)];
        await server.ProduceAsync("merged", times.Select(timestamp => new { timestamp, partition = timestamp * timestamp % 7 % 3 }));

        Assert.Equal(times, (await server.ListAllAsync("merged", "order=oldest&limit=7")).Select(record => record.Timestamp));
        Assert.Equal(
            times[..40].OrderDescending(),
            (await server.ListAllAsync("merged", "at=40&limit=7")).Select(record => record.Timestamp)
        );
        RecordList first = await server.GetAsync<RecordList>("/v1/topics/merged/records?limit=10");
        await server.ProduceAsync("merged", new { partition = 3 });
        RecordList second = await server.GetAsync<RecordList>($"/v1/topics/merged/records?cursor={first.Next}");
        Assert.Equal((90, 101), (second.Records[0].Timestamp, second.Written));
    }

    [Fact]
    public async Task Records_CanBeFollowedLive()
    {
        await server.ProduceAsync("followed", new { value = "shown" });
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/live?part=/v1/topics/followed/records");

        Assert.Contains("shown", (await server.Api.StreamAsync(request, Stop).FirstAsync(Stop)).Data, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("oldest")]
    [InlineData("newest")]
    public async Task UnorderedTimestamps_NeitherRepeatNorHideRecords(string order)
    {
        await server.CreateAsync(order, 3);
        await server.ProduceAsync(
            order,
            Enumerable
                .Range(0, 60)
                .Select(i => new
                {
                    timestamp = i * 7 % 11,
                    partition = i % 3,
                    value = $"{i:00}",
                })
        );

        Assert.Equal(
            Enumerable.Range(0, 60).Select(i => $"{i:00}"),
            (await server.ListAllAsync(order, $"order={order}&limit=8")).Select(record => record.Value!.Text).Order()
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task CursorOfThousandsOfPartitions_StaysShort()
    {
        await server.CreateAsync("wide", 2_100);
        await server.ProduceAsync(
            "wide",
            Enumerable
                .Range(0, 6)
                .Select(i => new
                {
                    timestamp = 5,
                    partition = i / 2,
                    value = $"{i}",
                })
        );

        Assert.InRange((await server.GetAsync<RecordList>("/v1/topics/wide/records?limit=3")).Next!.Length, 1, 40);
        Assert.Equal("543210", string.Concat((await server.ListAllAsync("wide", "limit=3")).Select(record => record.Value!.Text)));
    }

    [Fact]
    public async Task CompactionGaps_AreCrossedInBothDirections()
    {
        await server.CreateAsync("gaps", 1, ("cleanup.policy", "compact"), ("segment.ms", "1"));
        await server.ProduceAsync(
            "gaps",
            Enumerable
                .Range(0, 1_000)
                .Select(i => new
                {
                    key = $"{Math.Min(i, 20)}",
                    value = "v",
                    timestamp = 1,
                })
        );
        await server.ProduceAsync("gaps", new { key = "last", value = "v" });
        await server.Server.Services.GetRequiredService<IGrainFactory>().GetGrain<IPartitionGrain>("gaps/0").Maintain();

        long[] kept = [.. Enumerable.Range(0, 20), 999, 1_000];
        Assert.Equal(kept, (await server.ListAllAsync("gaps", "order=oldest&limit=3")).Select(record => record.Offset));
        Assert.Equal(kept.OrderDescending(), (await server.ListAllAsync("gaps", "limit=3")).Select(record => record.Offset));
        Assert.Equal(
            HttpStatusCode.NotFound,
            await BrowsedServer.RefusalAsync(server.Api, "/v1/topics/gaps/partitions/0/records/500/value")
        );
    }

    [Fact]
    public async Task Markers_AreHidden_AndAbortedRecordsAreNotCopied()
    {
        await server.CreateAsync("transacted", 1);
        var config = new ProducerConfig { BootstrapServers = server.Server.BootstrapServers, TransactionalId = "browsed" };
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).Build();
        producer.InitTransactions(RealTime.Limit(seconds: 30));
        foreach (
            (string value, Action end) in new (string, Action)[]
            {
                ("aborted", producer.AbortTransaction),
                ("committed", producer.CommitTransaction),
            }
        )
        {
            producer.BeginTransaction();
            await producer.ProduceAsync("transacted", new() { Value = value }, Stop);
            end();
        }
        await server.AwaitAsync<RecordList>("/v1/topics/transacted/records", list => list.Written == 4);

        await server.Api.SendAsync(HttpMethod.Post, "/v1/records:copy?topic=transacted&target=transacted", null, Stop);

        Assert.Equal(
            ["committed", "committed", "aborted"],
            (await server.ListAllAsync("transacted", "limit=1&isolation=read_uncommitted")).Select(record => record.Value!.Text)
        );

        producer.BeginTransaction();
        await producer.ProduceAsync("transacted", new() { Value = "open" }, Stop);
        RecordList committed = await server.GetAsync<RecordList>("/v1/topics/transacted/records");
        Assert.Equal((2, 1), (committed.Records.Count, committed.Withheld));
        Assert.Equal(
            HttpStatusCode.ServiceUnavailable,
            await BrowsedServer.RefusalAsync(server.Api, "/v1/records:copy?topic=transacted&target=transacted")
        );
        producer.AbortTransaction();
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ValueOf100MB_IsPreviewedSearchedAndDownloadedInRanges()
    {
        const string Path = "/v1/topics/large/partitions/0/records/0";
        await server.CreateAsync("large", 1, ("max.message.bytes", "101000000"));
        byte[] value = new byte[100_000_000];
        "end"u8.CopyTo(value.AsSpan(^3));
        var config = new ProducerConfig { BootstrapServers = server.Server.BootstrapServers, MessageMaxBytes = 101_000_000 };
        using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(config).Build();
        await producer.ProduceAsync("large", new() { Value = value }, Stop);

        BytesPreview preview = (await server.GetAsync<RecordDetail>(Path)).Record.Value!;
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{Path}/value")
        {
            Headers = { Range = new RangeHeaderValue(null, 200_000) },
        };
        using HttpResponseMessage tail = await server.Api.OpenAsync(request, Stop);

        Assert.Equal((value.Length, 4_096), (preview.SizeBytes, preview.Text!.Length));
        Assert.Equal(
            (HttpStatusCode.PartialContent, "attachment"),
            (tail.StatusCode, tail.Content.Headers.ContentDisposition!.DispositionType)
        );
        Assert.Equal(value[^200_000..], await tail.Content.ReadAsByteArrayAsync(Stop));
        Assert.Single((await server.SearchAsync("topic=large&text=end")).Hits);
    }
}
