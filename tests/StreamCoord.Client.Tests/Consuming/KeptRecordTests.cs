using StreamCoord.Client.Tests.Clusters;

namespace StreamCoord.Client.Tests.Consuming;

/// <summary>Inside a silo, fetched records are in pooled memory, which must not be reused while the app has them.</summary>
public sealed class KeptRecordTests(InsideSilo silo) : IClassFixture<InsideSilo>
{
    private const int Count = 40;

    [Fact]
    public async Task RecordsOfAPartlyReadFetch_OutliveTheirConsumer()
    {
        List<(string Topic, List<ConsumedRecord> Records)> kept = [];
        await using Producer producer = silo.Client.CreateProducer();
        foreach (string topic in Enumerable.Range(10, 20).Select(number => $"kept-{number}"))
        {
            await silo.CreateTopicAsync(topic);
            for (int i = 0; i < Count; i++)
            {
                await producer.SendAsync(topic, OutgoingRecord.Of(null, topic), TestContext.Current.CancellationToken);
            }
            await producer.FlushAsync(TestContext.Current.CancellationToken);
            await using Consumer consumer = silo.Client.ReadAll(topic);
            kept.Add((topic, await consumer.TakeAsync(Count / 2)));
        }

        Assert.All(kept, each => Assert.Equal([each.Topic], each.Records.Select(record => record.ValueText).Distinct()));
    }
}
