using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Client.Tests.Clusters;

namespace StreamCoord.Client.Tests.Apps;

public sealed class TypedTopicTests(OutsideFixture outside)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Objects_HaveTheBytesThatKafkaClientsExpect_AndAreReadByKey()
    {
        var parcels = outside.Client.Topic<Guid, Parcel>(await outside.CreateTopicAsync(3, ("streamcoord.key.index", "true")));
        var id = Guid.NewGuid();

        await parcels.ProduceAsync(id, new("Oslo"), Stop);
        TypedRecord<Guid, Parcel> first = (await parcels.ReadLatestAsync(id, Stop))!.Value;
        await parcels.ProduceIfUnchangedAsync(id, new("Rome"), first, Stop);
        await Assert.ThrowsAsync<AppendConflictException>(() => parcels.ProduceIfUnchangedAsync(id, new("Bern"), first, Stop).AsTask());
        await parcels.ProduceTombstoneAsync(id, Stop);

        Assert.Equal((id, $"{id}", """{"address":"Oslo","grams":1}"""), (first.Key, first.Record.KeyText, first.Record.ValueText));
        Assert.Equal(["Oslo", "Rome", null], await parcels.ReadKeyAsync(id, Stop).Select(each => each.Value?.Address).ToListAsync(Stop));
        Assert.Equal(
            Confluent.Kafka.Serializers.Int64.Serialize(7, default),
            outside.Client.Topic<long, Parcel>("t").Serialize(7, new("")).Key!.Value.ToArray()
        );
    }

    [Fact]
    public async Task AnUnreadableRecord_IsNamed_AndPassedOnlyByASeek()
    {
        var parcels = outside.Client.Topic<string, Parcel>(await outside.CreateTopicAsync());
        await parcels.ProduceAsync(OutgoingRecord.Of("k", "not JSON"), Stop);
        await parcels.ProduceAsync(new Parcel("Oslo"), Stop);
        await using Consumer consumer = outside.Client.ReadAll(parcels.Name);

        await Assert.ThrowsAsync<UnreadableRecordException>(NextAsync);
        UnreadableRecordException again = await Assert.ThrowsAsync<UnreadableRecordException>(NextAsync);

        Assert.StartsWith($"The record at offset 0 of {parcels.Name}/0 cannot be read. Its value is not a valid Parcel", again.Message);
        Assert.Equal(Offset.Zero, consumer.Positions[0].Offset);
        consumer.Seek(again.Record.Partition, again.Record.Offset + 1);
        Assert.Equal(new("Oslo"), await NextAsync());

        async Task<Parcel?> NextAsync() => (await consumer.ReadAsync(parcels, Stop).FirstAsync(Stop)).Value;
    }

    [Fact]
    public async Task ATopicThatIsCreatedAgain_WithFewerPartitions_CostsOneFailure()
    {
        var parcels = outside.Client.Topic<int, Parcel>(await outside.CreateTopicAsync(6));
        await parcels.ProduceAsync(0, new("old"), Stop);
        await outside.Client.Topics.DeleteAsync(parcels.Name, Stop);
        await outside.Client.Topics.CreateAsync(parcels.Name, 1, cancellationToken: Stop);

        await Assert.ThrowsAsync<DeliveryFailedException>(() =>
            parcels.ProduceAsync(parcels.Serialize(0, new("lost")) with { Partition = 5 }, Stop).AsTask()
        );

        for (int key = 0; key < 10; key++)
        {
            Assert.Equal(key, (await parcels.ProduceAsync(key, new("new"), Stop)).Offset.Value);
        }
    }

    [Fact]
    public async Task ConcurrentCalls_KeepTheirOrder_WhileTheTopicIsLookedUp()
    {
        var numbers = outside.Client.Topic<int, int>(await outside.CreateTopicAsync());
        List<Task<DeliveryReport>> calls = [];

        while (calls is [] or { Count: < 50_000 } and [{ IsCompleted: false }, ..])
        {
            calls.Add(numbers.ProduceAsync(calls.Count, Stop).AsTask());
        }

        Assert.Equal(Enumerable.Range(0, calls.Count), (await Task.WhenAll(calls)).Select(report => (int)report.Offset.Value));
    }

    [Fact]
    public async Task RegisteredTopics_UseTheRegisteredContext_AndAreNeverMixedUp()
    {
        await using TestApp app = await TestApp.StartAsync(outside, services =>
            services
                .AddTopic<int, Parcel>("one")
                .AddTopic<string, Parcel>("two")
                .AddTopic<string, Parcel>("three")
                .AddSerdes(ParcelJson.Default)
        );

        Assert.Equal("""{"ADDRESS":"a","GRAMS":1}"""u8, app.Get<Topic<int, Parcel>>().Serialize(1, new("a")).Value!.Value.Span);
        Assert.Contains("FromKeyedServices", Assert.Throws<InvalidOperationException>(app.Get<Topic<string, Parcel>>).Message);
        Assert.Equal("two", app.Host.Services.GetRequiredKeyedService<Topic<string, Parcel>>("two").Name);
    }

    [Fact]
    public async Task SentAndConsumedRecords_AreCounted()
    {
        var parcels = outside.Client.Topic<string, Parcel>(await outside.CreateTopicAsync());
        ConcurrentDictionary<string, long> counts = [];
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, own) =>
            {
                if (instrument.Meter.Name == ClientMetrics.MeterName)
                {
                    own.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, count, tags, _) =>
            {
                long own = tags.ToArray().Contains(new("messaging.destination.name", parcels.Name)) ? count : 0;
                counts.AddOrUpdate(instrument.Name, own, (_, sum) => sum + own);
            }
        );
        listener.Start();

        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => parcels.ProduceAsync(new Parcel("a"), Stop).AsTask()));
        await outside.Client.ReadValuesAsync(parcels.Name, 3);

        Assert.Equal((3, 3), (counts["messaging.client.sent.messages"], counts["messaging.client.consumed.messages"]));
    }

    [Fact]
    public void Json_MayHaveAByteOrderMark_ButNoSchemaId()
    {
        var serde = Processing.Serdes.Json<Parcel>();

        Assert.Equal(new("Oslo"), serde.Read([0xEF, 0xBB, 0xBF, .. """{"address":"Oslo"}"""u8]));
        Assert.Contains("AddSerde", Assert.Throws<FormatException>(() => serde.Read([0, 0, 0, 0, 1, .. "{}"u8])).Message);
    }
}
