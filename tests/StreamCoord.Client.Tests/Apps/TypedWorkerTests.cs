using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Processing;
using StreamCoord.Processing.Serialization;
using StreamCoord.Shares;
using StreamCoord.TestSupport;

namespace StreamCoord.Client.Tests.Apps;

public sealed class TypedWorkerTests(OutsideFixture outside)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task DeadLetters_NameTheirCause_AndArePutBackOrPurged()
    {
        var parcels = outside.Client.Topic<string, Parcel>(await outside.CreateTopicAsync());
        ConcurrentQueue<Parcel> seen = [];
        await using TestApp app = await StartAsync(parcels.Name, Serdes.Json<Parcel>(), (parcel, _) =>
        {
            seen.Enqueue(parcel);
            return seen.Count > 2 ? Task.CompletedTask : throw new InvalidOperationException("See the inner.", new IOException("no route"));
        });
        await parcels.ProduceAsync(new Parcel("Oslo"), Stop);
        await parcels.ProduceAsync(OutgoingRecord.Of("k", "[]"), Stop);
        await Poll.UntilAsync(() => !seen.IsEmpty);
        DeadLetters letters = outside.Client.Queue(parcels.Name).DeadLettersOf(parcels.Name);

        List<DeadLetterRecord> dead = await Poll.ForAsync(
            () => letters.ReadAsync(Stop).OrderBy(each => each.DeliveryCount).ToListAsync(Stop).AsTask(),
            all => all.Count == 2
        );

        Assert.Contains($"offset 1 of {parcels.Name}/0 cannot be read", dead[0].Reason);
        Assert.Equal("IOException: no route (in InvalidOperationException: See the inner.)", dead[1].Reason);
        Assert.Equal(new("Oslo"), (await parcels.DeserializeAsync(dead[1].Record, Stop)).Value);
        Assert.Equal(0, (await outside.Client.Queue("other").DeadLettersOf(parcels.Name).PurgeAsync(_ => true, Stop)).Count);
        Assert.Equal(
            ErrorCode.InvalidRequest,
            (await outside.Grains.GetGrain<IDeadLetterGrain>(parcels.Name).List(new(parcels.Name, 0), 0)).Error
        );
        Assert.Equal(ErrorCode.InvalidRequest, (await PurgeInAnEarlierTopicAsync(parcels.Name, dead[0].Record)).Error);
        Assert.Equal(1, (await letters.PurgeAsync(letter => letter.DeliveryCount == 1, Stop)).Count);
        Assert.True(await letters.RedriveAsync(cancellationToken: Stop) is (1, 0, []));
        await Poll.UntilAsync(() => seen.Count == 3);
        Assert.Empty(await letters.ReadAsync(Stop).ToListAsync(Stop));
    }

    [Fact]
    public async Task AnUnavailableRegistry_CostsNoDelivery()
    {
        var parcels = outside.Client.Topic<string, Parcel>(await outside.CreateTopicAsync());
        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestApp app = await StartAsync(parcels.Name, new LateSerde(), (_, _) => Task.FromResult(handled.TrySetResult()));

        await parcels.ProduceAsync(new Parcel("Oslo"), Stop);

        await handled.Task.WaitAsync(ConsumerReads.Limit, Stop);
        Assert.EndsWith("cannot be fetched; retrying: refused", Assert.Single(app.Warnings));
    }

    // As a late call does, it names the id of another topic than the present one.
    private async Task<LetterChangeReply> PurgeInAnEarlierTopicAsync(string group, ConsumedRecord letter)
    {
        RequestContext.Set("streamcoord.deleted-topic", Guid.NewGuid());
        return await outside.Grains.GetGrain<IDeadLetterGrain>(group).Purge(letter.Partition, [letter.Offset.Value]);
    }

    private Task<TestApp> StartAsync(string name, ISerde<Parcel> serde, ParcelHandler.Work work) =>
        TestApp.StartAsync(outside, services =>
            services
                .AddSingleton(work)
                .AddSerde(serde)
                .AddQueueWorker<Parcel, ParcelHandler>(name, name, options =>
                    options.Create = new() { Configs = { [ShareConfigs.DeliveryLimit] = "2", [ShareConfigs.BackoffMs] = "1" } }
                )
        );

    private sealed class LateSerde : ISerde<Parcel>
    {
        private int _reads;

        public void Write(Parcel value, IBufferWriter<byte> target) => throw new NotSupportedException();

        public Parcel Read(ReadOnlySpan<byte> bytes) =>
            _reads++ > 0 ? new("Oslo") : throw new SerdePendingException("", Task.FromException(new HttpRequestException("refused")));
    }
}
